package cdk

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/overdue"
)

// ObserverProps configures [NewObserver]. Locks and Jobs are required.
type ObserverProps struct {
	// Code is a directory with a bootstrap executable built from cmd/observer. If it is empty,
	// the construct builds the executable with the local Go toolchain.
	Code string
	// Locks is the jobs' lock table. It also stores the history, which requires a sort key.
	Locks *LockTable
	Jobs  []*SingletonJob
	// Bus is the event bus that the jobs publish to. If it is nil, no history is recorded. The
	// observer then takes longer to detect a missed tick of a rate(...) schedule, because it relies
	// on the history to learn when such a schedule fires.
	Bus awsevents.IEventBus
	// DiscoverLayer is a layer ARN without a version. If it is set, the observer monitors the
	// scheduled functions that use the layer, and Jobs can be empty. `solotick install` uses it.
	DiscoverLayer string

	Hosting
}

// Observer is the function that records job history and checks for missed ticks every ten
// minutes. If a job sets FinishWithin, the observer also invokes it to continue unfinished
// ticks. Pass the observer to [NewMonitoring].
type Observer struct {
	*Function
	jobs     []*SingletonJob
	locks    *LockTable
	rule     awsevents.CfnRule // nil without a bus
	schedule *string           // name of the schedule that triggers the checks
}

// NewObserver creates an observer. A stack needs only one.
func NewObserver(scope constructs.Construct, id string, props *ObserverProps) (o *Observer, err error) {
	defer recoverError("NewObserver", id, &err, func() { o = nil })
	if err := checkScope("NewObserver", scope, id); err != nil {
		return nil, err
	}
	if props == nil || props.Locks == nil || len(props.Jobs) == 0 && props.DiscoverLayer == "" || slices.Contains(props.Jobs, nil) {
		return nil, errors.New("cdk: NewObserver: Locks and Jobs are required and must not be nil: pass the results of NewLockTable and NewSingletonJob")
	}
	p := *props
	if p.Locks.SortKey == "" {
		return nil, fmt.Errorf("cdk: NewObserver %q: the lock table must have a sort key, because the observer stores the run history in it", id)
	}
	continued, err := p.continuedJobs()
	if err != nil {
		return nil, fmt.Errorf("cdk: NewObserver %q: %w", id, err)
	}
	timeout := 30 * time.Second
	if len(continued) > 0 {
		timeout = 5 * time.Minute // one check may restart every partition of every job
	}
	if p.Code == "" {
		if p.Architecture == nil && len(p.Jobs) > 0 { // default to the first job's architecture
			p.Architecture = p.Jobs[0].Function.Architecture()
		}
		if p.Code, err = buildProgram(observerProgram, cmp.Or(p.Architecture, awslambda.Architecture_ARM_64())); err != nil {
			return nil, fmt.Errorf("cdk: NewObserver %q: %w", id, err)
		}
	}
	function := FunctionProps{
		Description: "records the history of solotick jobs and detects missed ticks",
		Code:        p.Code, Timeout: timeout, Retries: 2, Environment: p.Locks.Environment(), Hosting: p.Hosting,
	}
	if p.DiscoverLayer != "" {
		function.Timeout, function.MemoryMB = discoveryTimeout, discoveryMemoryMB
	}
	f, err := NewFunction(scope, id, &function)
	if err != nil {
		return nil, err
	}
	var names []string
	jobs := []overdue.Job{}
	for _, j := range p.Jobs {
		names, jobs = append(names, j.Spec.Name), append(jobs, j.overdue)
	}
	p.Locks.GrantHistory(f.Lambda, names...)
	o = &Observer{Function: f, jobs: p.Jobs, locks: p.Locks}
	continueJobs(o, p.Locks, continued)
	if p.Bus != nil {
		if o.rule, err = f.Consume("History", p.Bus); err != nil {
			return nil, err
		}
	}
	input, err := json.Marshal(map[string]any{"overdue": jobs})
	if err != nil {
		return nil, err
	}
	o.schedule = f.Every("Look", Schedule{
		Description: "checks solotick jobs for missed ticks",
		Expression:  fmt.Sprintf("rate(%d minutes)", int(overdue.Every.Minutes())), Input: string(input),
	}).Ref()
	addMetricFilters(f.Construct, f.Logs, observerFilters)
	if p.DiscoverLayer != "" {
		o.discover(p.DiscoverLayer)
	}
	return o, nil
}

// watches reports whether the observer monitors j.
func (o *Observer) watches(j *SingletonJob) bool { return o != nil && slices.Contains(o.jobs, j) }

// addObserverAlarms monitors the observer itself, since its failure would hide missed ticks.
func (m *Monitoring) addObserverAlarms(o *Observer) {
	const period = 3 * overdue.Every
	m.Add("observer", Alarm{
		What: "The observer has not checked the jobs for 30 minutes, so missed ticks are not detected.", Type: "status", Heading: "Alarm: observer",
		Metric: fillZeros(awscloudwatch.NewMetric(&awscloudwatch.MetricProps{
			Namespace: jsii.String(Namespace(o.Construct)), MetricName: jsii.String(MetricLooks), Statistic: jsii.String("Sum"), Period: seconds(period),
		}), period),
		onMissing: true, warmUp: period,
	})
	m.Add("history", Alarm{
		What: "An observer invocation failed on every attempt. A history record was lost, or a check for missed ticks did not run.", Type: "status", Heading: "Alarm: history",
		Metric: o.Failed.MetricApproximateNumberOfMessagesVisible(&awscloudwatch.MetricOptions{Period: awscdk.Duration_Minutes(jsii.Number(5)), Statistic: jsii.String("Maximum")}),
	})
}
