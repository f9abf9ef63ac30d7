//go:build runtimes

package runtimes

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// deployLeftover puts a handler of testdata/leftover.* behind the real wrapper.
func (j *clientJob) deployLeftover(handler string, env ...string) *wrappertest.Function {
	j.Helper()
	l := language{dir: "testdata", handler: "leftover." + handler}
	l.command = append(strings.Fields(j.language.runtime), l.handler)
	env = append(env, `SOLOTICK_SPEC={"name": "bills", "schedule": "rate(1 hour)", "lease": "1m"}`, "PYTHONDONTWRITEBYTECODE=1")

	f := function(j.T, l, 5*time.Minute, append(env, j.layer...)...)
	j.DB = f.DB
	j.must(locktest.CreateTable(j.Context(), j.Client(), "bills", "id", ""))
	return f
}

// The failed run's task writes the item a. The next run writes b and c, through two Run objects.
func TestLeftoverTaskLeavesNextTickItsWork(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ task, combinator, result string }{
		{"commit", "all", "NoRun"},
		{"commit", "race", "NoRun"}, // like Middy's early timeout
		{"checkpoint", "all", "NoRun"},
		{"new loop", "all", "NoRun"},
		{"running loop", "race", "NoRun"},
		{"count", "all", "accepted"},
	} {
		t.Run(c.task+"/"+c.combinator, func(t *testing.T) {
			t.Parallel()
			forEachClient(t, func(j *clientJob) {
				f := j.deployLeftover("handler", "COMBINATOR="+c.combinator)
				f.MustFail(tick(1, c.task), j.pick("OSError", "Error"), "status 503")
				reply := f.MustSucceed(tick(2, ""), singleton.Completed)

				if got := j.written(); got != "011000" {
					j.Errorf("wrote %s, want 011000", got)
				}
				if got := string(reply.Response); got != strconv.Quote(c.result) {
					j.Errorf("the leftover task ended with %s, want %s", got, c.result)
				}
			})
		})
	}
}

func TestCachedRunCommitsEveryTick(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		f := j.deployLeftover("cached")
		f.MustSucceed(tick(1, ""), singleton.Completed)
		f.MustSucceed(tick(2, ""), singleton.Completed)

		if got := j.written(); got != "200000" {
			j.Errorf("wrote %s, want 200000", got)
		}
	})
}

// These scripts call current() twice, and let the first response arrive last. They print the older run's error.
const (
	overtakenPython = `import os, solotick
from concurrent.futures import ThreadPoolExecutor
from urllib.request import urlopen

pool = ThreadPoolExecutor()
pending = pool.submit(solotick.current)
urlopen(os.environ["SOLOTICK_RUN"] + "/step")
newer = solotick.current()
urlopen(os.environ["SOLOTICK_RUN"] + "/step")
older = pending.result()

newer.commit()
print(pool.submit(older.commit).exception().code)`

	overtakenNode = `const { current } = require("solotick");
(async () => {
  const pending = current();
  await fetch(process.env.SOLOTICK_RUN + "/step");
  const newer = await current();
  await fetch(process.env.SOLOTICK_RUN + "/step");
  const older = await pending;

  await newer.commit();
  await older.commit().catch((error) => console.log(error.code));
})();`
)

func runInfo(lock string, token, hour int) string {
	const info = `{"tick": "2026-12-01T%02d:00:00Z", "since": null, "cursor": null, "token": %d, "held": {"ConditionCheck": {"Key": {"pk": {"S": %q}}}}}`
	return fmt.Sprintf(info, hour, token, lock)
}

// overtakingWrapper holds its first response to /run during two requests for /step.
func overtakingWrapper(first, next string) http.HandlerFunc {
	var called atomic.Bool
	step := make(chan struct{})

	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/step":
			select {
			case step <- struct{}{}:
			case <-r.Context().Done():
			}
		case r.URL.Path != "/run":
			io.WriteString(w, "{}")
		case called.Swap(true):
			io.WriteString(w, next)
		default:
			for range 2 {
				select {
				case <-step:
				case <-r.Context().Done():
				}
			}
			io.WriteString(w, first)
		}
	}
}

func TestClientOrdersRunsByTheirRequests(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for name, next := range map[string]string{
			"lower token":            runInfo("b", 4, 1),
			"same token":             runInfo("b", 5, 1),
			"higher token":           runInfo("b", 6, 1),
			"next tick of one lease": runInfo("a", 5, 2),
		} {
			wrapper := httptest.NewServer(overtakingWrapper(runInfo("a", 5, 1), next))
			j.Cleanup(wrapper.Close)

			// If the script's first request fails, nothing responds to its /step.
			ctx, cancel := context.WithTimeout(j.Context(), time.Minute)
			j.Cleanup(cancel)

			cmd := exec.CommandContext(ctx, j.language.interpreter, j.pick("-c", "-e"), j.pick(overtakenPython, overtakenNode))
			cmd.Env = append([]string{"SOLOTICK_RUN=" + wrapper.URL}, j.layer...)
			if out, err := cmd.CombinedOutput(); err != nil || string(out) != "NoRun\n" {
				j.Errorf("%s: got %q (%v), want NoRun", name, out, err)
			}
		}
	})
}

func TestConcurrentExampleFailsAfterEveryTask(t *testing.T) {
	t.Parallel()
	j := newClientJob(t, sdks(t)[1])
	j.useProject()
	j.addModule("mail", `export async function sendReminder(user) {
  if (user === "invalid") throw new Error("status 503");
  await new Promise(setImmediate);
  console.log(user);
}`)

	// The process exits as soon as the handler throws, so a leftover task would print nothing.
	for _, c := range []struct {
		users string
		want  singleton.Outcome
	}{{"a,invalid,b", singleton.Failed}, {"a,b", singleton.Completed}} {
		res, out, err := j.run("concurrent", j.environ("USERS="+c.users)...)
		if res.Outcome != c.want {
			t.Errorf("%s: got %s (%v), want %s", c.users, res.Outcome, err, c.want)
		}
		if out != "a\nb" {
			t.Errorf("%s: reminded %q, want a and b", c.users, out)
		}
	}
}
