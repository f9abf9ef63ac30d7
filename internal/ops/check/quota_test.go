package check

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// cannedResponse is an AWS response. The zero value is a broken connection.
type cannedResponse struct {
	status     int
	code, body string
}

var (
	lambdaAccepted  = cannedResponse{status: http.StatusOK, body: `{}`}
	lambdaThrottled = tooManyRequests("CallerRateLimitExceeded")
	iamAccepted     = cannedResponse{status: http.StatusOK, body: `<Response><SimulatePrincipalPolicyResult/></Response>`}
	iamThrottled    = cannedResponse{status: http.StatusBadRequest, body: `<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>`}
)

func tooManyRequests(reason string) cannedResponse {
	return cannedResponse{http.StatusTooManyRequests, "TooManyRequestsException", `{"Reason": "` + reason + `"}`}
}

// cannedConfig returns a configuration whose clients call respond instead of using the network.
func cannedConfig(respond func(path string) cannedResponse) aws.Config {
	return aws.Config{
		Region:       region,
		BaseEndpoint: new("http://127.0.0.1:1"),
		Credentials:  credentials.NewStaticCredentialsProvider("test", "test", ""),
		HTTPClient: smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			c := respond(r.URL.Path)
			if c.status == 0 {
				return nil, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
			}

			header := http.Header{"X-Amzn-Errortype": {c.code}}
			return &http.Response{StatusCode: c.status, Header: header, Body: io.NopCloser(strings.NewReader(c.body))}, nil
		}),
	}
}

// quota admits perSecond requests in each second.
type quota struct {
	perSecond int

	mu       sync.Mutex
	second   int64
	used     int
	rejected int
}

func (q *quota) respond(accepted, throttled cannedResponse) cannedResponse {
	q.mu.Lock()
	defer q.mu.Unlock()

	if now := time.Now().Unix(); now != q.second {
		q.second = now
		q.used = 0
	}

	if q.used == q.perSecond {
		q.rejected++
		return throttled
	}
	q.used++
	return accepted
}

// gatedAccount passes a request to the fake account only if it succeeds with the command's SDK client.
type gatedAccount struct {
	fake *account
	sdk  Services
}

func ifAdmitted[In, Out, Option any](ctx context.Context, in In, sdk, fake func(context.Context, In, ...Option) (Out, error)) (Out, error) {
	if out, err := sdk(ctx, in); err != nil {
		return out, err
	}
	return fake(ctx, in)
}

func (g gatedAccount) GetFunctionConfiguration(ctx context.Context, in *lambda.GetFunctionConfigurationInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	return ifAdmitted(ctx, in, g.sdk.Lambda.GetFunctionConfiguration, g.fake.GetFunctionConfiguration)
}

func (g gatedAccount) GetFunctionEventInvokeConfig(ctx context.Context, in *lambda.GetFunctionEventInvokeConfigInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionEventInvokeConfigOutput, error) {
	return ifAdmitted(ctx, in, g.sdk.Lambda.GetFunctionEventInvokeConfig, g.fake.GetFunctionEventInvokeConfig)
}

func (g gatedAccount) GetFunctionRecursionConfig(ctx context.Context, in *lambda.GetFunctionRecursionConfigInput, _ ...func(*lambda.Options)) (*lambda.GetFunctionRecursionConfigOutput, error) {
	return ifAdmitted(ctx, in, g.sdk.Lambda.GetFunctionRecursionConfig, g.fake.GetFunctionRecursionConfig)
}

func (g gatedAccount) Invoke(ctx context.Context, in *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	return ifAdmitted(ctx, in, g.sdk.Lambda.Invoke, g.fake.Invoke)
}

func (g gatedAccount) SimulatePrincipalPolicy(ctx context.Context, in *iam.SimulatePrincipalPolicyInput, _ ...func(*iam.Options)) (*iam.SimulatePrincipalPolicyOutput, error) {
	return ifAdmitted(ctx, in, g.sdk.IAM.SimulatePrincipalPolicy, g.fake.SimulatePrincipalPolicy)
}

// deployLongJobs replaces the account's jobs with n healthy jobs like those of `solotick new`.
func (a *account) deployLongJobs(n int) {
	a.addPartitioned() // deploys the observer
	model := a.manifest.Jobs[2]
	a.manifest.Jobs = nil

	schedules := map[string]string{}
	for i := range n {
		name := fmt.Sprint("job", i)
		a.add(job.Spec{Name: name, Schedule: "rate(5 minutes)", Timeout: 5 * time.Minute})
		a.complete(name)

		j := &a.manifest.Jobs[i]
		j.Spec.FinishWithin = time.Hour
		j.Observer = model.Observer
		j.ObserverRule = model.ObserverRule
		j.ObserverSchedule = model.ObserverSchedule
		schedules[name] = j.Schedule
	}

	input, _ := json.Marshal(map[string]any{"overdue": []string{}, "schedules": schedules})
	a.schedules[model.ObserverSchedule].Target.Input = new(string(input))
	a.statements["observer"] = strings.ReplaceAll(a.statements["observer"], "split", "job*")
	a.change("observer", "", "")
}

func TestHealthyStackPassesWithinQuotas(t *testing.T) {
	inAccount(t, "30 jobs", func(a *account) {
		a.deployLongJobs(30)

		control := quota{perSecond: 15}     // Lambda's documented quota
		invocations := quota{perSecond: 10} // a new account's concurrency, if a run takes a second
		simulator := quota{perSecond: 2}    // a low guess, because AWS publishes no rate
		cfg := cannedConfig(func(path string) cannedResponse {
			switch {
			case strings.HasSuffix(path, "/invocations"):
				return invocations.respond(lambdaAccepted, tooManyRequests("ConcurrentInvocationLimitExceeded"))
			case strings.Contains(path, "/functions/"):
				return control.respond(lambdaAccepted, lambdaThrottled)
			}
			return simulator.respond(iamAccepted, iamThrottled)
		})

		gated := gatedAccount{fake: a, sdk: Clients(cfg, nil)}
		services := a.services()
		services.Lambda = gated
		services.IAM = gated

		for _, f := range a.checkWith(services) {
			if f.Result != Held && !untestable[f.Check] {
				a.Errorf("%s of %q is %s: %s", f.Check, f.Job, f.Result, f.Text())
			}
		}
		if control.rejected > 0 {
			a.Errorf("Lambda throttled %d requests, want 0", control.rejected)
		}
		if simulator.rejected == 0 {
			a.Error("IAM throttled no request, so the retries are untested")
		}
	})
}

func TestOnlyThrottledRequestsGetMoreAttempts(t *testing.T) {
	invoke := func(ctx context.Context, s Services) error {
		_, err := s.Lambda.Invoke(ctx, &lambda.InvokeInput{FunctionName: new("report")})
		return err
	}
	simulate := func(ctx context.Context, s Services) error {
		_, err := s.IAM.SimulatePrincipalPolicy(ctx, &iam.SimulatePrincipalPolicyInput{PolicySourceArn: new("role"), ActionNames: []string{"action"}})
		return err
	}
	observer := func(ctx context.Context, s Services) error { return findObserver(ctx, s.config) }

	for name, test := range map[string]struct {
		send       func(context.Context, Services) error
		response   cannedResponse
		configured int // the profile's max_attempts
		want       int
	}{
		"Lambda throttles":      {send: invoke, response: lambdaThrottled, want: 12},
		"adopted function":      {send: observer, response: lambdaThrottled, want: 12},
		"lost response":         {send: invoke, want: 3},
		"profile with attempts": {send: invoke, configured: 5, want: 5},
		"reserved concurrency":  {send: invoke, response: tooManyRequests("ReservedFunctionConcurrentInvocationLimitExceeded"), want: 3},
		"disabled key":          {send: invoke, response: cannedResponse{http.StatusBadGateway, "KMSDisabledException", `{}`}, want: 3},
		"IAM throttles":         {send: simulate, response: iamThrottled, want: 10},
		"IAM is unreachable":    {send: simulate, want: 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			cfg := cannedConfig(func(string) cannedResponse {
				attempts++
				return test.response
			})
			cfg.RetryMaxAttempts = test.configured

			err := test.send(t.Context(), Clients(cfg, nil))
			if attempts != test.want {
				t.Errorf("%s: got %d attempts, want %d", name, attempts, test.want)
			}
			if err == nil || !requestFailed(err, name).Transient {
				t.Errorf("%s: got %v, want a transient error", name, err)
			}
		})
	}
}
