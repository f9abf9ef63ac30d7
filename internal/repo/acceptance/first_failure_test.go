package acceptance

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// These names are as long as on AWS, because the lock item shortens or drops what does not fit.
const (
	shopFunction = "shop-reportFunction5E1F2A7B-Xq3LmN8pRt2V"
	shopLogs     = "shop-reportLogs9C4D1E6F-aB7cD9eF1gH3"
	shopStream   = "2000/01/03/" + shopFunction + "[$LATEST]0f3c5a7e9b1d4c6e8a2b4d6f8091a3c5" // a custom group adds the function
	shopRole     = "arn:aws:sts::123456789012:assumed-role/shop-reportRole3B8A6C2D-Jk4Mn6Pq8Rs0/" + shopFunction
	shopTable    = "arn:aws:dynamodb:eu-central-1:123456789012:table/shop-OrdersA9B65338-1UV3WX5YZ7AB9"
)

var shopJobs = map[string]job.Spec{
	"short":   {Name: "report", Schedule: simulation.Nightly},
	"retries": {Name: "report", Schedule: simulation.Nightly, Retries: 2},
	"long":    {Name: "report", Schedule: simulation.Nightly, FinishWithin: time.Hour},
	"after":   {Name: "report", After: "import", FinishWithin: time.Hour},
}

type everydayFailure struct {
	work singleton.Work // nil if main exits
	// cause matches what a reader needs from `run` and `why`.
	cause string
	// brief replaces cause for `status` and alerts, if the lock item cannot know it.
	brief string
	takes time.Duration
}

var everydayFailures = map[string]everydayFailure{
	"denied": {
		work: failsInSDK(&smithy.GenericAPIError{Code: "AccessDeniedException", Message: "User: " + shopRole +
			" is not authorized to perform: dynamodb:Query on resource: " + shopTable + " because no identity-based policy allows the dynamodb:Query action"}),
		cause: `dynamodb:Query.*table/shop-Orders`,
	},
	"no table": {
		work:  failsInSDK(&types.ResourceNotFoundException{Message: new("Requested resource not found")}),
		cause: `resource not found`,
	},
	"invalid": {
		work:  failsInSDK(&smithy.GenericAPIError{Code: "ValidationException", Message: "Invalid KeyConditionExpression: Attribute name is a reserved keyword; reserved keyword: day"}),
		cause: `reserved keyword: day`,
	},
	"pgx": {
		work: failsWith(fmt.Errorf("failed to connect to `user=report database=shop`: 10.0.12.34:5432 (shop-db.cluster-c9akciq32xyz.eu-central-1.rds.amazonaws.com): dial error: %w",
			&net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{IP: net.IPv4(10, 0, 12, 34), Port: 5432}, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)})),
		cause: `connection refused`,
	},
	"nil panic": {
		work:  dereferencesNil,
		cause: `nil pointer`,
	},
	"goroutine panic": {work: exitsWith("exit status 2"), cause: `exit status 2`, brief: `crashed|dead for|died`},
	"log.Fatal":       {work: exitsWith("exit status 1"), cause: `exit status 1`, brief: `crashed|dead for|died`},
	"out of memory":   {work: exitsWith("signal: killed"), cause: `signal: killed`, brief: `crashed|dead for|died`},
	"main exits":      {cause: `Runtime.ExitError`, brief: `cannot start|during init|dead letters`},
	"timeout": {
		work:  func(ctx context.Context, _ *singleton.Run) error { <-ctx.Done(); return ctx.Err() },
		cause: `out.of.time`, takes: job.DefaultTimeout,
	},
	"hang": {
		work:  func(ctx context.Context, _ *singleton.Run) error { time.Sleep(job.DefaultTimeout); return ctx.Err() },
		cause: `ignores its context`, brief: `timed out|dead for|died`, takes: job.DefaultTimeout,
	},
}

func failsWith(err error) singleton.Work {
	return func(context.Context, *singleton.Run) error { return fmt.Errorf("read the day's orders: %w", err) }
}

// failsInSDK wraps an error as the AWS SDK does.
func failsInSDK(err error) singleton.Work {
	response := &smithyhttp.ResponseError{Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusBadRequest}}, Err: err}
	return failsWith(&smithy.OperationError{
		ServiceID: "DynamoDB", OperationName: "Query",
		Err: &awshttp.ResponseError{ResponseError: response, RequestID: strings.Repeat("7KQ2", 13)},
	})
}

func dereferencesNil(context.Context, *singleton.Run) error {
	results := map[string]*struct{ err error }{}
	return results["absent"].err
}

func exitsWith(status string) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		simulation.ProcessOf(ctx).Crash(errors.New("RequestId: " + run.RequestID + " Error: Runtime exited with error: " + status))
		return simulation.ErrKilled
	}
}

// shop is a project stack with the job "report".
type shop struct {
	*simulation.Installation
	spec      job.Spec
	report    *simulation.Function
	intervals [][2]time.Time // of the successful runs
}

// forEachShop runs a test for each kind of job, 15 minutes before its first tick.
func forEachShop(t *testing.T, name string, test func(*shop)) {
	t.Helper()
	slow.SkipIfRace(t)
	lambdacontext.LogStreamName = shopStream // a global, so these tests cannot be parallel
	defer func() { lambdacontext.LogStreamName = "" }()

	for kind, spec := range shopJobs {
		t.Run(kind+"/"+name, func(t *testing.T) {
			simulation.Run(t, simulation.Options{CLI: simulatedCLI, Stack: true}, func(sim *simulation.Installation) {
				sim.Cleanup(func() { time.Sleep(job.DefaultTimeout) }) // for a handler that hangs

				s := &shop{Installation: sim, spec: spec}
				s.Width = 100
				s.Account.Cloud.Stack = "shop"
				s.Env[describe.Manifest] = manifest.Path("shop")
				s.Env[installation.CommandVariable] = "solotick --stack shop"
				s.RestartObserver()

				s.deployJob(manifest.Job{Spec: job.Spec{Name: "import", Schedule: simulation.Nightly}}).Work = func(context.Context, *singleton.Run) error { return nil }
				s.report = s.deployJob(manifest.Job{Spec: spec, Function: shopFunction, Logs: shopLogs, Failed: "failed", Undelivered: "undelivered"})
				s.deploy(s.succeed)
				test(s)
			})
		})
	}
}

// deployJob completes a job as cdk.NewDeployment does.
func (s *shop) deployJob(j manifest.Job) *simulation.Function {
	j.Spec.Timeout = job.DefaultTimeout
	j.Spec = schedule.WithInterval(j.Spec.WithDefaults())
	j.NoMetrics = true
	return s.DeployJob(j)
}

func (s *shop) deploy(work singleton.Work) {
	now := time.Now()
	s.Edit(func() {
		s.report.Work = work
		s.report.Crashes = work == nil
		s.Account.Cloud.Deployed = func() time.Time { return now }
	})
}

func (s *shop) succeed(_ context.Context, run *singleton.Run) error {
	s.Edit(func() { s.intervals = append(s.intervals, [2]time.Time{run.Since, run.Tick}) })
	return nil
}

// wantCause ignores line breaks.
func (s *shop) wantCause(where, text, pattern string) {
	s.Helper()
	if !regexp.MustCompile(pattern).MatchString(strings.Join(strings.Fields(text), " ")) {
		s.Errorf("%s lacks the cause: want %s", where, pattern)
	}
}

var tailCommand = regexp.MustCompile(`logs tail ` + shopLogs + `( --log-stream-names '` + regexp.QuoteMeta(shopStream) + `')? --since (\S+)`)

// wantLog wants a command that shows a failed invocation, before any command that discards work or evidence.
func (s *shop) wantLog(where, text string) {
	s.Helper()
	match := tailCommand.FindStringSubmatch(text)
	if match == nil {
		s.Errorf("%s lacks a log command", where)
		return
	}

	since, err := time.Parse(time.RFC3339, match[2])
	s.Must(err)
	mayBeShown := func(p *simulation.Process) bool {
		return p.Job == "report" && p.Arrived.Add(job.DefaultLease).After(since)
	} // a takeover waits
	hasStream := match[1] != ""
	if !slices.ContainsFunc(s.Processes(), mayBeShown) || (hasStream && s.report.Crashes) { // a failed start records no stream
		s.Errorf("%s shows a log without the failure", where)
	}
	if before, _, _ := strings.Cut(text, match[0]); strings.Contains(before, "--skip") || strings.Contains(before, "purge-queue") {
		s.Errorf("%s offers to discard before it offers the log", where)
	}
}

func (s *shop) wantDiagnosis(when, cause string) {
	s.Helper()
	why := s.Shell("--stack shop why report").String()
	s.wantCause("why "+when, why, cause)
	s.wantLog("why "+when, why)
	if strings.Contains(strings.ToLower(strings.Join(strings.Fields(why), " ")), "wait for its next tick") {
		s.Error("why advises waiting after a known failure")
	}
	if strings.Contains(why, "--tick 2000-01-02") {
		s.Error("why advises a tick from before the deployment")
	}
}

var repairCommand = regexp.MustCompile(`(?m)^\s+(solotick .*\b(?:run|resume) report.*)$`)

// followAdvice runs the first advised command that starts the job, if any.
func (s *shop) followAdvice() {
	s.Helper()
	if advice := repairCommand.FindStringSubmatch(s.Shell("--stack shop why report").String()); advice != nil {
		s.Shell(advice[1])
	}
}

// wantRepair deploys the fix, and follows the advice. The tick must then be done, and
// the next one must follow it without a gap or an overlap.
func (s *shop) wantRepair(tick time.Time) {
	s.Helper()
	s.deploy(s.succeed)
	s.followAdvice()
	s.Pass(30 * time.Minute)
	if n := len(s.intervals); n == 0 || !s.intervals[n-1][1].Equal(tick) {
		s.Errorf("the advice did not complete the tick: %v", s.intervals)
	}

	s.Until(tick.Add(simulation.Day + 2*time.Minute))
	for i := 1; i < len(s.intervals); i++ {
		if !s.intervals[i][0].Equal(s.intervals[i-1][1]) {
			s.Errorf("the intervals have a gap or an overlap: %v", s.intervals)
		}
	}
	s.Want(exitOK, "--stack shop why report")
}

func TestFirstFailureOfScheduledTick(t *testing.T) {
	slow.SkipIfShort(t)
	for moment, tick := range map[string]time.Time{"first tick": simulation.Night, "after a success": simulation.Night.Add(simulation.Day)} {
		for name, f := range everydayFailures {
			forEachShop(t, name+"/"+moment, func(s *shop) {
				brief := strings.TrimSuffix(f.cause+"|"+f.brief, "|")
				s.Until(tick.Add(-time.Minute))
				s.deploy(f.work)

				s.Until(tick.Add(f.takes))
				if s.spec.Retries > 0 && f.brief != "" { // Lambda reports a crash only after its last retry
					s.wantDiagnosis("at once", `died|no run is recorded yet`)
				} else {
					s.wantDiagnosis("at once", f.cause)
				}

				s.Until(tick.Add(90 * time.Minute)) // every retry has ended
				s.wantDiagnosis("later", f.cause)
				s.wantCause("status", s.Shell("--stack shop status").String(), `(?i)report (failing|overdue)`) // the list cuts errors short
				s.wantCause("status report", s.Shell("--stack shop status report").String(), brief)
				s.wantCause("the alert", fmt.Sprint(s.Messages()), brief)

				s.wantRepair(tick)
			})
		}
	}
}

// The guide says to run the job right after its deployment.
func TestFirstFailureOfManualRun(t *testing.T) {
	slow.SkipIfShort(t)
	for moment, age := range map[string]time.Duration{"new": 0, "after a check": 6 * time.Minute, "after a success": 20 * time.Minute} {
		for name, f := range everydayFailures {
			forEachShop(t, name+"/"+moment, func(s *shop) {
				s.Pass(age)
				s.deploy(f.work)

				if s.spec.After != "" { // the observer starts the job
					s.Want(exitOK, "--stack shop run import --tick now")
					time.Sleep(f.takes)
				} else {
					ran := s.Want(exitFailed, "--stack shop run report --tick now")
					s.wantCause("run", ran.Stdout, f.cause)
					if !strings.Contains(ran.Stderr, "why report") || strings.Contains(ran.Stdout, "For the log") {
						s.Error("run must point to why on standard error")
					}
				}

				time.Sleep(5 * time.Second)
				s.wantDiagnosis("after run", f.cause)
			})
		}
	}
}

// The first fix often only reveals the next fault.
func TestFirstFailureOfRepair(t *testing.T) {
	for _, name := range []string{"no table", "invalid", "log.Fatal"} {
		forEachShop(t, name, func(s *shop) {
			s.deploy(everydayFailures["denied"].work)
			s.Until(simulation.Night.Add(5 * time.Minute))

			s.deploy(everydayFailures[name].work)
			s.followAdvice()
			s.Pass(time.Minute)

			firstParagraph, _, _ := strings.Cut(s.Shell("--stack shop why report").String(), "logs tail")
			s.wantCause("why after a repair", firstParagraph, everydayFailures[name].cause)
			s.wantRepair(simulation.Night)
		})
	}
}

func TestNewJobIsNotDiagnosedAsFailed(t *testing.T) {
	for _, age := range []time.Duration{0, 10 * time.Minute} { // before and after the observer's first check
		forEachShop(t, age.String(), func(s *shop) {
			s.Pass(age)

			s.Want(exitOK, "--stack shop status --check")
			why := s.Shell("--stack shop why report").String()
			if s.spec.After == "" { // a job that has failed without a record looks the same, so the advice needs both halves
				s.wantCause("why", why, `did not start.*If you added or enabled the job after that tick, wait for its next tick\. `+
					`Otherwise check the log group `+shopLogs+`.*run report --tick 2000-01-02`)
			} else if strings.Contains(why, "--tick 2000-01-02") {
				s.Error("why advises a tick from before the deployment")
			}
			s.WantMessages()
		})
	}
}

func TestFirstFailureIsNotHiddenByScheduleEdit(t *testing.T) {
	simulation.Run(t, simulation.Options{CLI: simulatedCLI, Stack: true}, func(sim *simulation.Installation) {
		s := &shop{Installation: sim}
		j := manifest.Job{Spec: job.Spec{Name: "report", Schedule: simulation.Hourly, Timeout: time.Minute}.WithDefaults()}
		s.DeployJob(j).Work = failsWith(simulation.ErrDown)
		s.Until(nightMinute(80))
		j.Spec.Schedule = "cron(10 * * * ? *)"
		s.DeployJob(j)
		s.Until(nightMinute(100))

		const advice = "why report --at 2000-01-03T03:00:00Z"
		s.wantCause("why", s.Shell("--stack solotick why report").String(), "last run failed.*"+advice)
		s.wantCause("the advice", s.Shell("--stack solotick "+advice).String(), simulation.ErrDown.Error())
	})
}
