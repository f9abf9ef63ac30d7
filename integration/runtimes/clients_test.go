//go:build runtimes

package runtimes

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestClientDescribesRunAndCommits(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		var want string
		res, out, err := j.runWith(j.Context(), "info", nil, func(ctx context.Context, run *singleton.Run) context.Context {
			want = fmt.Sprintf("%d %d %d 0/1 -", run.Tick.UnixMilli(), runtest.Since(run).UnixMilli(), run.Token())
			return ctx
		})
		if err != nil || out != want || !res.Committed || res.Counts["orders"] != 7 || j.written() != "110000" {
			j.Errorf("%+v, %v; wrote %s; printed %q, want %q", res, err, j.written(), out, want)
		}
		if b, _ := j.bill("a")["raw_bytes"].(*types.AttributeValueMemberB); b == nil || string(b.Value) != "\xff\x00" {
			j.Errorf("stored the bytes as %v", b)
		}
	})
}

func TestClientOwnsTheSameKeysAsGo(t *testing.T) {
	t.Parallel()
	keys := []string{"", "abc", "é", "😀", "a\x00b", strings.Repeat("x", 1000)}
	for i := range 50 {
		keys = append(keys, fmt.Sprint("order-", i))
	}
	var want strings.Builder
	for _, key := range keys {
		for _, n := range []int{1, 2, 7, 64} {
			for p := range n {
				want.WriteString(map[bool]string{false: "0", true: "1"}[(&singleton.Run{Partition: p, Partitions: n}).Owns(key)])
			}
		}
		want.WriteString("1") // the final step
	}
	encoded, _ := json.Marshal(keys)
	forEachClient(t, func(j *clientJob) {
		if _, out, err := j.run("owns", "KEYS="+string(encoded)); err != nil || out != want.String() {
			j.Errorf("%v: got %.200s, want %.200s", err, out, &want)
		}
	})
}

func TestClientPagesResumeAfterCrashes(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for _, c := range []struct{ at, written string }{{"a", "000000"}, {"c", "110000"}, {"f", "111110"}} {
			if res, _, _ := j.run("pages", "CRASH_AT="+c.at); res.Outcome != singleton.Failed || j.written() != c.written {
				j.Fatalf("crash at %s: %+v; wrote %s", c.at, res, j.written())
			}
		}
		if res, out, err := j.run("pages"); err != nil || out != "true" || !res.Committed || j.written() != "111111" {
			j.Errorf("%+v, %v; wrote %s; printed %q", res, err, j.written(), out)
		}
	})
}

// nearDeadline reports a deadline that a loop's first step has used up, but is never canceled.
type nearDeadline struct {
	context.Context
	at time.Time
}

func (c nearDeadline) Deadline() (time.Time, bool) { return c.at, true }

func TestClientPagesYieldBeforeDeadline(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		res, out, _ := j.runWith(j.Context(), "pages", nil, func(ctx context.Context, _ *singleton.Run) context.Context {
			return nearDeadline{ctx, time.Now()}
		})
		if res.Outcome != singleton.OutOfTime || out != "false" || j.written() != "100000" {
			j.Errorf("%+v; wrote %s; printed %q", res, j.written(), out)
		}
	})
}

func TestClientItemsCrashWaitAndSkip(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		res, first, _ := j.run("items", "SKIP=b", "CRASH_AT=c")
		if res.Outcome != singleton.Failed {
			j.Fatalf("%+v", res)
		}
		began := time.Now()
		res, second, err := j.run("items", "WAIT_AT=e")
		if err != nil || !res.Committed || time.Since(began) < time.Second || !strings.Contains(fmt.Sprint(res.Skipped), "b invalid address") {
			j.Errorf("after %s: %+v, %v", time.Since(began), res, err)
		}
		handled, keys := "", map[string]bool{}
		for _, call := range regexp.MustCompile(`(?m)^(.) (\S{36})$`).FindAllStringSubmatch(first+"\n"+second, -1) {
			handled, keys[call[2]] = handled+call[1], true
		}
		if handled != "abccdeef" || len(keys) != 6 {
			j.Errorf("handled %s with %d idempotency keys:\n%s\n%s", handled, len(keys), first, second)
		}
	})
}

// Each scenario catches the client's error and returns normally.
func TestClientErrorsKeepTickIncomplete(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ scenario, env, printed, written string }{
		{"page fails", "", "mail server is down", "100000"},
		{"handle fails", "", "mail server is down", "000000"},
		{"same cursor", "", "RunRefused: .*same cursor", "100000"},
		{"long cursor", "", "RunRefused: .*4102 bytes", "000000"},
		{"long checkpoint", "SIZE=703", "maxCursor in SOLOTICK_SPEC", "000000"},
		{"zero cursor", "", "invalid next cursor 0", "000000"},
		{"altered cursor", "", "changes when stored as JSON", "000000"},
		{"no result", "", "page returned", "000000"},
		{"invalid write", "", "SerializationException: .*Putt", "000000"},
		{"invalid commit", "", "SerializationException: .*Putt", "000000"},
		{"failed condition", "", `TransactionCanceledException: singleton: id="a" in bills failed its condition: .*\[ConditionalCheckFailed\]`, "000000"},
		{"repeated key", "", "item key is repeated", "000000"},
		{"invalid key", "", "invalid item key 7", "000000"},
		{"invalid Unicode", "", "ud800", "000000"},
		{"implicit end", "", "for more", "000000"},
		{"returned Skip", "", "handle returned", "000000"},
		{"not awaited", "", "must not be async.*asyncio.Runner|^$", "000000"},
		{"plain item", "", `invalid value .a. for Put.Item.id: .*marshal`, "000000"},
		{"invalid plain value", "", "invalid set", "000000"},
		{"repeated token", "", "RunRefused: .*token", "000000"},
		{"more as token", "", "invalid next token", "000000"},
		{"large page", "", "RunRefused: .*1000 items", "000000"},
		{"waiting page", "WAIT_SECONDS=60", "requires FinishWithin", "100000"},
		{"items", "SKIP=bcd", `invalid address.*it was not skipped`, "000000"},
		{"items", "WAIT_AT=a WAIT_SECONDS=1e30", "requires FinishWithin", "000000"},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			t.Parallel()
			forEachClient(t, func(j *clientJob) {
				res, out, err := j.run(c.scenario, strings.Fields(c.env)...)
				if res.Outcome != singleton.Failed || j.written() != c.written || !regexp.MustCompile(c.printed).MatchString(out) {
					j.Errorf("%+v, %v; wrote %s; printed %q", res, err, j.written(), out)
				}
			})
		})
	}
}

func TestClientHandlesEveryItemOfShrinkingList(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		_, out, err := j.run("shrinking list")
		if err != nil {
			j.Fatal(err)
		}
		if want := "a\nb\nc\nd\ne\nf\ntrue"; out != want {
			j.Errorf("printed %q, want %q", out, want)
		}
	})
}
