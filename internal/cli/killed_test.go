package cli

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// A synchronous invocation leaves no dead letter. The caller records the crash, so later
// commands report it even though the last heartbeat is recent.
func TestKilledManualRunIsReportedDead(t *testing.T) {
	inVirtualTime(t, testKilledManualRunIsReportedDead)
}

func testKilledManualRunIsReportedDead(t *testing.T) {
	long := job.Spec{Name: "long", Schedule: "cron(* * * * ? *)", Lease: time.Minute, Timeout: 10 * time.Minute}
	for _, tick := range []string{"", " --tick " + minute().Format(time.RFC3339)} {
		w := newWorld(t, long)
		w.Kill("long")
		w.want(exitFailed, "run long"+tick, "failed: Runtime exited with error: signal: killed",
			"has died", "takes over", "(1m)", "\n  solotick run long"+tick+"\n")
		w.want(exitOK, "status long", "dead: ")
		for _, flags := range []string{"", " --at " + minute().Add(-time.Hour).Format(time.RFC3339)} {
			if w.solotick(strings.Fields("why long" + flags)...); !strings.Contains(w.out, "has died") || strings.Contains(w.out, "alive") || strings.Contains(w.out, "still running") {
				t.Errorf("why%s, of a run%s:\n%s", flags, tick, w.out)
			}
		}

		time.Sleep(40 * time.Second) // a heartbeat is missing, but the lease has not expired
		w.want(exitOK, "status long", "dead: ")
	}
}

func TestInvokeDiagnosesKilledRun(t *testing.T) { inVirtualTime(t, testInvokeDiagnosesKilledRun) }

func testInvokeDiagnosesKilledRun(t *testing.T) {
	w := newWorld(t)
	w.Kill("report")
	w.want(exitFailed, "--stack "+testStack+" invoke report {}", "signal: killed", "has died", "takes over")
}

func TestRunJSONDiagnosesKilledRun(t *testing.T) { inVirtualTime(t, testRunJSONDiagnosesKilledRun) }

func testRunJSONDiagnosesKilledRun(t *testing.T) {
	w := newWorld(t)
	w.Kill("report")
	w.want(exitFailed, "run report --json")
	var ran struct {
		Outcome, Error string
		RequestID      string `json:"request_id"`
		Why            struct{ Reason, Command string }
	}
	if err := json.Unmarshal([]byte(w.out), &ran); err != nil || ran.Outcome != "error" || ran.RequestID == "" || ran.Why.Reason != "dead_holder" || ran.Why.Command != "solotick run report" {
		t.Errorf("%+v, %v", ran, err)
	}
}
