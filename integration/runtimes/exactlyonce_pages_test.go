//go:build runtimes

package runtimes

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// crash is the point at which a tick's first delivery dies.
type crash struct {
	// Kill solotick after its nth write is applied but before the response arrives. A crash just
	// before the next write leaves the same state, so it needs no separate case.
	write int
	// Kill only the child process, after its nth call.
	call int
}

func (c crash) String() string {
	switch {
	case c.call > 0:
		return fmt.Sprintf("the script exits after call %d", c.call)
	case c.write > 0:
		return fmt.Sprintf("killed after write %d", c.write)
	default:
		return "no crash"
	}
}

// writesPerRun counts one acquire, three checkpoints, one commit and one release.
const writesPerRun = 6

// Writes sent with a checkpoint or commit are applied exactly once, wherever the run crashes.
// Each script sends them with its language's AWS SDK.
func TestPagesAreWrittenOnceFromAnyLanguage(t *testing.T) {
	crashes := []crash{{}}
	for n := 1; n <= writesPerRun; n++ {
		crashes = append(crashes, crash{write: n})
	}
	for n := 1; n <= 4; n++ {
		crashes = append(crashes, crash{call: n})
	}
	for _, l := range sdks(t) {
		for _, c := range crashes {
			t.Run(l.name+" "+c.String(), func(t *testing.T) {
				t.Parallel()
				c.run(t, l)
			})
		}
	}
}

// killer is a proxy that kills a process at a chosen DynamoDB write.
type killer struct {
	next http.Handler
	at   crash

	mu           sync.Mutex
	victim       *exec.Cmd
	writes       int // excludes renewals, whose number depends on timing
	transactions int
}

// counts reports whether a DynamoDB request is an acquire, checkpoint, commit or release, as
// opposed to a read or a heartbeat. See [writesPerRun].
func (k *killer) counts(operation string) bool {
	switch operation {
	case "TransactWriteItems":
		k.transactions++
		return true
	case "UpdateItem":
		return k.writes == 0 || k.transactions == writesPerRun-2
	default:
		return false
	}
}

func (k *killer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	k.mu.Lock()
	defer k.mu.Unlock() // block other writes until the process exits
	if k.counts(operation) {
		k.writes++
		if k.writes == k.at.write {
			k.next.ServeHTTP(httptest.NewRecorder(), r)
			_ = k.victim.Process.Kill()
			return
		}
	}
	k.next.ServeHTTP(w, r)
}

func (c crash) run(t *testing.T, l sdk) {
	t.Helper()
	k := &killer{at: c}
	s := newDatabase(t, func(next http.Handler) http.Handler {
		k.next = next
		return k
	})
	deliver := func(more ...string) (output string, err error) {
		cmd := exec.CommandContext(t.Context(), built.command, "--table", "locks", "exec", "pages", "--lease", "3s", "--tick", "2026-12-01T02:00:00Z", "--", l.interpreter, l.script(t, "pages"))
		cmd.Env = s.environ(more...)
		var out strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &out
		k.mu.Lock()
		k.victim = cmd
		err = cmd.Start()
		k.mu.Unlock()
		if err == nil {
			err = cmd.Wait()
		}
		return out.String(), err
	}
	output, err := deliver(fmt.Sprintf("DIE_AFTER=%d", c.call))
	if (err == nil) != (c == crash{}) {
		t.Errorf("the first delivery: %v, %s", err, output)
	}
	if output, err := deliver(); err != nil {
		t.Errorf("second delivery: %v, %s", err, output)
	}
	if output, err := deliver(); err != nil || !strings.Contains(output, "already completed") {
		t.Errorf("third delivery, a duplicate: %v, %s", err, output)
	}
	for _, name := range []string{"page 0", "page 1", "page 2", "summary"} {
		if n, _ := s.bill(name)["written"].(*types.AttributeValueMemberN); n == nil || n.Value != "1" {
			t.Errorf("%s was written %v times, want 1", name, n)
		}
	}
	if k.writes < writesPerRun {
		t.Errorf("saw %d writes: update writesPerRun so that every write has a crash case", k.writes)
	}
}
