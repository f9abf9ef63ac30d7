package check

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/iam"
)

func TestTimeoutsOfUnreachableSimulatorDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const dialTimeout = 30 * time.Second
		services := Clients(cannedConfig(func(string) cannedResponse {
			time.Sleep(dialTimeout)
			return cannedResponse{}
		}), nil)

		began := time.Now()
		var requests sync.WaitGroup
		for range 30 {
			requests.Go(func() {
				in := &iam.SimulatePrincipalPolicyInput{PolicySourceArn: new("role"), ActionNames: []string{"action"}}
				if _, err := services.IAM.SimulatePrincipalPolicy(t.Context(), in); err == nil {
					t.Error("a broken connection caused no error")
				}
			})
		}
		requests.Wait()

		const oneRequest = time.Duration(retry.DefaultMaxAttempts) * (dialTimeout + retry.DefaultMaxBackoff)
		if took := time.Since(began); took > 2*oneRequest {
			t.Errorf("30 requests took %s, want at most %s", took, 2*oneRequest)
		}
	})
}

func TestSimulationReadsTruncatedResults(t *testing.T) {
	inAccount(t, "one result in each response", func(a *account) {
		want := a.runChecks(a.readStack(a.services()), "lock-role", "least-role")
		a.simulatorPage = 1
		if got := a.runChecks(a.readStack(a.services()), "lock-role", "least-role"); !slices.Equal(got, want) {
			a.Errorf("got %+v, want %+v", got, want)
		}
	})
}
