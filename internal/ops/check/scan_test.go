package check

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func findScheduled(t *testing.T, a *accounttest.Account) []*discovery.Function {
	t.Helper()
	functions, err := discovery.Find(t.Context(), a.Config(), discovery.Query{Candidates: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(functions) != len(a.Rules) {
		t.Fatalf("found %d functions, want %d", len(functions), len(a.Rules))
	}
	return functions
}

// A throttled request would silently omit a function's warning.
func TestScanStaysWithinLambdaQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := accounttest.New()
		for i := range 100 {
			name := fmt.Sprint("report", i)
			a.Function(name)["EventInvokeConfig"] = accounttest.Object{"DestinationConfig": accounttest.Object{
				"OnSuccess": accounttest.Object{"Destination": accounttest.FunctionARN + "billing"},
			}}
			a.Rule(name, "rate(1 day)", name, "")
		}
		a.Latency = 30 * time.Millisecond
		a.Quota = map[string]int{"lambda": 15}

		for _, f := range Scan(t.Context(), a.Config(), findScheduled(t, a)) {
			if !slices.ContainsFunc(f.Problems, func(p discovery.Problem) bool { return p.Code == "destination" }) {
				t.Errorf("%s has no warning about its destination", f.Function)
			}
		}
		if a.Throttled > 0 {
			t.Errorf("Lambda throttled %d requests, want 0", a.Throttled)
		}
	})
}

func TestRemedyForDenialNamesPermissionsBoundary(t *testing.T) {
	denied := cannedResponse{status: http.StatusOK, body: `<Response><SimulatePrincipalPolicyResult><EvaluationResults><member>
		<EvalActionName>dynamodb:UpdateItem</EvalActionName><EvalDecision>implicitDeny</EvalDecision>
	</member></EvaluationResults></SimulatePrincipalPolicyResult></Response>`}

	synctest.Test(t, func(t *testing.T) {
		a := accounttest.New()
		a.Adopted("report")
		a.Adopted("custom", trigger.NameVariable+"=billing")
		for name := range a.Functions {
			a.Rule(name, "rate(1 day)", name, "")
		}
		services := Clients(cannedConfig(func(string) cannedResponse { return denied }), nil)

		for _, f := range findScheduled(t, a) {
			problems := PolicyProblems(t.Context(), services, f)
			if !strings.Contains(fmt.Sprint(problems), "permissions boundary") {
				t.Errorf("%s: got %v, want a remedy that names the permissions boundary", f.Name, problems)
			}
		}
	})
}
