//go:build runtimes

package runtimes

import (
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

// overtakingWrapper holds its first response to /run, which has the token 5, during two requests for /step.
// The next response describes another lock's lease.
func overtakingWrapper(nextToken int) http.HandlerFunc {
	const info = `{"tick": null, "since": null, "cursor": null, "token": %d, "held": {"ConditionCheck": {"Key": {"pk": {"S": %q}}}}}`
	var called atomic.Bool
	step := make(chan struct{})

	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/step":
			step <- struct{}{}
		case r.URL.Path != "/run":
			io.WriteString(w, "{}")
		case called.Swap(true):
			fmt.Fprintf(w, info, nextToken, "second")
		default:
			for range 2 {
				select {
				case <-step:
				case <-r.Context().Done():
				}
			}
			fmt.Fprintf(w, info, 5, "first")
		}
	}
}

func TestClientOrdersRunsByTheirRequests(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for _, nextToken := range []int{4, 5, 6} {
			wrapper := httptest.NewServer(overtakingWrapper(nextToken))
			j.Cleanup(wrapper.Close)

			cmd := exec.CommandContext(j.Context(), j.language.interpreter, j.pick("-c", "-e"), j.pick(overtakenPython, overtakenNode))
			cmd.Env = append([]string{"SOLOTICK_RUN=" + wrapper.URL}, j.layer...)
			if out, err := cmd.CombinedOutput(); err != nil || string(out) != "NoRun\n" {
				j.Errorf("token %d: got %q (%v), want NoRun", nextToken, out, err)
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
