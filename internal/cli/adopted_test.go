package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

const constantInputs = `[{"task":"purge"}]`

// nightlyReport is a simulated installation with the adopted function "report" and its rule "nightly". It
// has the assertions of [world]. The triggers do not fire, and the observer only records events.
type nightlyReport struct {
	*world
	sim    *simulation.Installation
	config trigger.Config  // of the function
	lambda cloud.Functions // runs the functions, even if a test replaces cloud.Lambda
}

// newNightlyReport needs virtual time.
func newNightlyReport(t *testing.T) *nightlyReport {
	t.Helper()
	s := simulation.New(t, simulation.Options{Manual: true})
	delete(s.Account.Functions, installation.Observer) // a test deploys the release that scan must find
	s.Account.Adopted("report", trigger.InputsVariable+"="+constantInputs)
	s.Account.Rule("nightly", simulation.Nightly, "report", "")
	s.Function("report").Response = `{"outcome":"mine"}`
	config, err := trigger.Load(func(name string) string { return map[string]string{trigger.InputsVariable: constantInputs}[name] })
	s.Must(err)

	account := &testAccount{
		DB: s.DB, Locks: s.Locks, History: s.History, Manifest: s.Account.Cloud.Manifest(),
		tb: t, account: s.Account, cloud: s.Account.Cloud, inMemory: connectInMemory(t, s.Account),
	}
	w := &nightlyReport{
		world: &world{T: t, testAccount: account, env: map[string]string{"AWS_ENDPOINT_URL": *account.inMemory.BaseEndpoint, "USER": "jane"}},
		sim:   s, config: config, lambda: s.Account.Cloud.Lambda,
	}
	w.settle = s.Settle
	s.Account.Next = w
	return w
}

// ServeHTTP adds a policy simulator in which only the role "report" has the shared policy.
func (w *nightlyReport) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	if !strings.Contains(r.Header.Get("Authorization"), "/iam/") {
		w.cloud.ServeHTTP(out, r)
		return
	}
	keys := map[string]string{}
	for i := range 10 {
		entry := fmt.Sprint("ContextEntries.member.", i)
		keys[r.FormValue(entry+".ContextKeyName")] = r.FormValue(entry + ".ContextKeyValues.member.1")
	}
	action, decision := r.FormValue("ActionNames.member.1"), "implicitDeny"
	own := strings.HasPrefix(keys["dynamodb:LeadingKeys"]+"#", "LOCK#"+keys["lambda:SourceFunctionArn"]+"#")
	if strings.HasSuffix(r.FormValue("PolicySourceArn"), "/report") && (action == "events:PutEvents" || action == "dynamodb:UpdateItem" && own) {
		decision = "allowed"
	}
	fmt.Fprintf(out, "<R><SimulatePrincipalPolicyResult><EvaluationResults><member><EvalActionName>%s</EvalActionName><EvalDecision>%s</EvalDecision></member></EvaluationResults></SimulatePrincipalPolicyResult></R>", action, decision)
}

// Invoke runs a function, and waits for the observer to record its events.
func (w *nightlyReport) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	defer w.sim.Settle()
	return w.lambda.Invoke(ctx, function, input)
}

func (w *nightlyReport) wantCalls(n int) {
	w.Helper()
	got := 0
	for _, calls := range w.sim.Calls() {
		got += calls
	}
	if got != n {
		w.Errorf("%d handler calls, want %d: %s%s", got, n, w.out, w.err)
	}
	w.sim.ResetCalls()
}

func TestAdoptedFunctionByName(t *testing.T) { inVirtualTime(t, testAdoptedFunctionByName) }

func testAdoptedFunctionByName(t *testing.T) {
	w := newNightlyReport(t)
	const due = "2025-03-02T02:00:00Z"
	w.want(exitFailed, "why report --at "+due, "solotick check report\n")
	// An EventBridge rule can fire at any second of the scheduled minute.
	if _, err := w.Invoke(t.Context(), "report", []byte(`{"source":"aws.events","detail-type":"Scheduled Event","time":"2025-03-02T02:00:14Z",
		"resources":["arn:aws:events:us-east-1:000000000000:rule/nightly"],"detail":{}}`)); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "why report --json --at "+due, `"reason": "completed"`)
	w.want(exitFailed, "why report --at 2025-03-01T02:00:00Z", "report tick 2025-03-01 02:00 UTC", "may have expired")
	w.want(exitFailed, "run report --json --tick "+due, `"outcome":"duplicate"`)
	w.want(exitFailed, "check report", "a job that is overdue", " 1 broken", "held       lock-role   report", "held       least-role  report", "held       function    report")
	w.wantCalls(1)
	w.want(exitOK, "run report --force --yes --json --tick "+due, `"outcome":"completed"`, `"response":{"outcome":"mine"}`, `"token":`)
	w.want(exitOK, "run report", "report tick ")
	// This run may start within the same second as the previous one, and must still get a new tick.
	w.want(exitOK, "run report", "report tick ")
	w.wantCalls(3)
	if strings.Contains(w.out, "arn:") {
		t.Errorf("the output has a lock name: %s", w.out)
	}
	w.want(exitFailed, "run report --tick "+due, "because a newer tick has completed.", "--force")
	w.want(exitOK, "history report", "operator: run", "forced")
	w.want(exitOK, "check --policy", "lambda:ListFunctions", "LOCK#"+accounttest.FunctionARN+"report#rule/nightly")
	w.want(exitCannotRun, "status reprot", `"report"`)
	w.want(exitCannotRun, "invoke report --stack solotick", "solotick --region us-east-1 run report")
	w.account.Deny = "ListSchedules"
	w.want(exitCannotRun, "status", "scheduler:ListSchedules")
}

func TestCommandsCoverEveryTrigger(t *testing.T) { inVirtualTime(t, testCommandsCoverEveryTrigger) }

func testCommandsCoverEveryTrigger(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Schedule("purge", "rate(1 day)", "report", `{"task": "purge"}`)
	both := []string{"report#rule/nightly", "report#schedule/team/purge"}
	w.want(exitOK, "pause report --reason test", both...)
	w.want(exitFailed, "run report --yes --json", `"outcome":"paused"`)
	w.want(exitOK, "resume report", both...)
	w.want(exitCannotRun, "run report", append(both, "--yes")...)
	w.want(exitCannotRun, "run report --yes --tick 02:00", both[1], "--tick")
	w.want(exitCannotRun, "run report#schedule/team/purge --from 2025-03-01", both[1], "--from")
	w.want(exitCannotRun, "progress report --skip --reason test", both...)
	w.wantCalls(0)
	w.want(exitOK, "run report --yes", both...)
	w.want(exitOK, "check report", "not tried  function    report#schedule/team/purge")
	w.wantCalls(2)
	w.want(exitOK, "status", both...)
	w.want(exitOK, "history report", both...)
	w.want(exitFailed, "why report", "report#schedule/team/purge", " was completed at", "report#rule/nightly tick ")

	w.want(exitFailed, "stop report --yes")
	spec, err := w.config.Spec(accounttest.FunctionARN+"report#rule/nightly", 6*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	res, err := singleton.Do(t.Context(), w.Locks, spec, events.Tick{}, func(ctx context.Context, _ *singleton.Run) error {
		if w.want(exitOK, "stop report --yes", both[0]); !t.Failed() { //nolint:contextcheck // a separate actor, which uses the test's context
			<-ctx.Done()
		}
		return ctx.Err()
	})
	if res.Outcome != singleton.Stopped {
		t.Errorf("outcome %s, error %v", res.Outcome, err)
	}
	w.account.Rule("warm", "rate(5 minutes)", "report", `{"ping": true}`)
	w.want(exitOK, "pause report#rule/nightly --reason test", "warning: report: the input of rule/warm")
}

func TestScan(t *testing.T) { inVirtualTime(t, testScan) }

func testScan(t *testing.T) {
	w := newNightlyReport(t)
	w.Deny("GetParametersByPath", "AccessDeniedException") // scan works before `solotick install`
	w.account.Function("plain")
	w.account.Function("short")["Timeout"] = 3
	w.account.Adopted("denied")
	for _, name := range []string{"plain", "short", "denied"} {
		w.account.Schedule(name, "rate(1 day)", name, "")
	}
	w.want(exitFailed, "scan", "denied    broken", "plain     ready    once per tick", "report    job", "short     blocked", "solotick-us-east-1", "6 seconds")
	w.want(exitOK, "scan short --json", `"code": "timeout"`)
	w.want(exitCannotRun, "scan nothing", `"nothing"`)
	w.want(exitCannotRun, "scan a/b", `"a/b"`)
	w.want(exitCannotRun, "scan --stack shop", "--stack")
	w.wantCalls(0)
}

func TestWhyConsidersWhenFunctionWasAdopted(t *testing.T) {
	inVirtualTime(t, testWhyConsidersWhenFunctionWasAdopted)
}

func testWhyConsidersWhenFunctionWasAdopted(t *testing.T) {
	w := newNightlyReport(t)
	const warning = "may have run before"
	rule := w.account.Rule("nightly", "cron(* * * * ? *)", "report", "")
	w.want(exitFailed, "why report --at 2025-03-02T02:00:00Z", warning)
	adopted := time.Date(2025, 3, 2, 1, 0, 30, 0, time.UTC)
	if err := w.History.Watch(t.Context(), accounttest.FunctionARN+"report#rule/nightly", history.Watched{Changed: adopted, Since: adopted}); err != nil {
		t.Fatal(err)
	}
	w.want(exitFailed, "why report --at 2025-03-02T01:00:00Z", warning)
	// The latest tick is too recent to have run, so `why` must explain the earlier, missed tick.
	if w.want(exitFailed, "why report --json", `"tick": "2025-03-02T01:01:00Z"`, `"reason": "no_trace"`); strings.Contains(w.out, warning) {
		t.Error(w.out)
	}
	w.want(exitOK, "run report --tick 2025-03-02T02:00:00Z")
	rule["State"] = "DISABLED"
	w.want(exitOK, "why report --at 2025-03-02T02:00:00Z", "disabled")
}

func TestIncompleteAdoptionIsReported(t *testing.T) {
	inVirtualTime(t, testIncompleteAdoptionIsReported)
}

func testIncompleteAdoptionIsReported(t *testing.T) {
	w := newNightlyReport(t)
	for name, wrapper := range map[string]string{"unset": "", "typo": "/opt/solotik"} {
		w.account.Adopted(name, "AWS_LAMBDA_EXEC_WRAPPER="+wrapper)
		w.account.Schedule(name, "rate(1 day)", name, "")
		w.want(exitFailed, "scan --json "+name, `"state": "broken"`, wrapper)
	}
	w.want(exitOK, "status", "solotick --region us-east-1 scan unset", "solotick --region us-east-1 scan typo")
	w.account.Rule("nightly", "rate(1 day)", "report", `{"unlisted": true}`)
	w.want(exitCannotRun, "pause report --reason test", "solotick --region us-east-1 scan report")
}

func TestScanListsOnlyScheduledAlias(t *testing.T) { inVirtualTime(t, testScanListsOnlyScheduledAlias) }

func testScanListsOnlyScheduledAlias(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Adopted("report:live")
	w.account.Rule("nightly", "rate(1 day)", "report:live", "")
	if w.want(exitOK, "scan --json", "report:live"); strings.Count(w.out, `"function"`) != 1 {
		t.Error(w.out)
	}
}
