package playground

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// dateRunner runs a job on simulated dates. It uses a second function with the same binary and
// a separate lock table, so simulated runs never change the schedule's progress. DynamoDB
// responses to that function carry the simulated date, which makes the tick appear due.
type dateRunner struct {
	function string
	offset   atomic.Int64                   // simulated time minus real time
	active   atomic.Pointer[dateSimulation] // nil while idle
	turn     atomic.Pointer[chan struct{}]  // closed when the latest simulated tick ends, or stops waiting for its turn
}

// dateSimulation controls a simulation in progress, which runs a job once for each tick in a
// date range.
type dateSimulation struct {
	stop  context.CancelCauseFunc // stops after the current run
	ended chan struct{}
}

// stopAfterRun stops the simulation after the current run. It reports false if no simulation
// is in progress.
func (r *dateRunner) stopAfterRun(cause error) bool {
	dates := r.active.Load()
	if dates != nil {
		dates.stop(cause)
	}
	return dates != nil
}

// awaitIdle waits for the simulation to end. It reports false if ctx is canceled first.
func (r *dateRunner) awaitIdle(ctx context.Context) bool {
	dates := r.active.Load()
	if dates == nil {
		return true
	}
	select {
	case <-dates.ended:
		return true
	case <-ctx.Done():
		return false
	}
}

// awaitTick waits for the simulated tick that is running or waiting for its turn, if any, or until ctx is canceled.
func (r *dateRunner) awaitTick(ctx context.Context) {
	if turn := r.turn.Load(); turn != nil {
		select {
		case <-*turn:
		case <-ctx.Done():
		}
	}
}

func (r *dateRunner) setNow(tick time.Time) { r.offset.Store(int64(time.Until(tick))) }

// turnPollInterval is how often a simulated tick checks whether the real runs have ended.
const turnPollInterval = 20 * time.Millisecond

// takeTurn lets a job's real runs go first, and then keeps further events in Lambda's queue until the returned
// function is called. A real run that met a simulated holder would be skipped, and its tick would lose its retry.
func (p *Playground) takeTurn(ctx context.Context, j *deployedJob) (end func(), err error) {
	// The schedule already waits from here, because new ticks could keep a long job busy forever.
	turn := make(chan struct{})
	j.dates.turn.Store(&turn)

	release, err := p.holdAfterRealRuns(ctx, j)
	if err != nil {
		close(turn)
		return nil, err
	}
	return func() { release(); close(turn) }, nil
}

// holdAfterRealRuns holds a job's events once no real run is in progress or ready to continue.
func (p *Playground) holdAfterRealRuns(ctx context.Context, j *deployedJob) (release func(), err error) {
	for {
		release, err := p.Lambda.HoldEvents(j.function) //nolint:contextcheck // a process outlives this call
		if err != nil {
			return nil, err
		}

		continues, err := p.awaitRealRuns(ctx, j)
		if err == nil && !continues {
			return release, nil
		}

		release()
		if err != nil {
			return nil, err
		}
		if !wait.For(ctx, turnPollInterval) { // the due event cannot start if every process is frozen
			return nil, context.Cause(ctx)
		}
	}
}

// awaitRealRuns waits for a job's real runs to end. It reports whether an unfinished tick is ready to continue.
// It does not wait for a frozen run, because the simulated run can take over its lock.
func (p *Playground) awaitRealRuns(ctx context.Context, j *deployedJob) (continues bool, err error) {
	busy := func(env lambda.Environment) bool { return env.RequestID != "" && env.State != lambda.StateFrozen }
	for slices.ContainsFunc(p.Lambda.Environments(j.function), busy) {
		if !wait.For(ctx, turnPollInterval) {
			return false, context.Cause(ctx)
		}
	}

	state, err := p.LockState(ctx, j.Spec.Name)
	if err != nil || state.Chain == nil {
		return false, err
	}
	_, err = p.Reconcile(ctx, j.Spec.Name) // the observer's own checks rarely find the lock free during a range
	return p.Lambda.HasDueEvent(j.function), err
}

// dateLocks manages the locks for simulated dates.
type dateLocks struct {
	client   *dynamodb.Client
	table    *lockkit.LockTable // locks of simulated runs
	controls *control.Controls  // operates on table
	// schedules is the lock table of real ticks. A job's lock in this table is also held during
	// each simulated run, so that real and simulated runs cannot overlap.
	schedules *lockkit.LockTable

	runners sync.Map // DynamoDB caller name to *dateRunner
}

// datesHolder labels the holder of the regular lock during a simulated run. Do not change it:
// releaseDeadLocks matches it against tables saved by earlier releases.
const datesHolder = "solotick up, which plays other dates of this job"

// forDates returns the name of the function, table or bus to use for simulated dates.
func forDates(name string) string { return name + "-dates" }

func (l *dateLocks) open(client *dynamodb.Client, locks string) (err error) {
	l.client = client
	l.table, err = lockkit.New(client, forDates(locks), lockOptions...)
	if err != nil {
		return err
	}
	l.controls = control.New(l.table)
	l.schedules, err = lockkit.New(client, locks, append(lockOptions, lockkit.WithHolderLabel(datesHolder))...)
	return err
}

// now returns the date for DynamoDB responses to the given caller. Zero means real time.
func (l *dateLocks) now(caller string) time.Time {
	found, _ := l.runners.Load(caller)
	if r, is := found.(*dateRunner); is {
		return time.Now().Add(time.Duration(r.offset.Load()))
	}
	return time.Time{}
}

// holdSchedule acquires a job's regular lock for a simulated run. If a real run has died with the lock, that run
// becomes the job's previous run. A plain takeover would delete its record, and the job would look healthy.
func (l *dateLocks) holdSchedule(ctx context.Context, spec job.Spec) (*lockkit.Lease, error) {
	before, err := readLockItem(ctx, l.schedules, spec.Name)
	if err != nil {
		return nil, err
	}

	lease, err := l.schedules.Acquire(ctx, spec.Name, spec.Lease, lockkit.KeepTrying(), lockkit.WithoutTTL())
	if err != nil {
		return nil, err
	}

	former, tookOver := lease.Takeover()
	owner, _ := before[lockitem.AttrOwner].(*types.AttributeValueMemberS)
	run := before[lockitem.AttrRun]
	if !tookOver || run == nil || owner == nil || owner.Value != former.Owner {
		return lease, nil
	}

	if err := setPreviousRun(ctx, l.schedules, spec.Name, run); err != nil {
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		return nil, errors.Join(err, lease.Release(bounded))
	}
	return lease, nil
}

// prepareLock frees a job's simulation lock and sets its last completed tick and token. If the
// completed tick is unchanged, the checkpoint is kept so that an unfinished run can resume.
func (l *dateLocks) prepareLock(ctx context.Context, spec job.Spec, done time.Time, token int64) error {
	key, err := l.table.Key(spec.Name)
	if err != nil {
		return err
	}

	in := &dynamodb.UpdateItemInput{
		TableName: aws.String(l.table.Table()), Key: key,
		UpdateExpression:          aws.String("SET #fence = :token REMOVE #owner, #run, #prev, #stop, #pending, #chain, #retry"),
		ConditionExpression:       aws.String("#tick = :done"),
		ExpressionAttributeValues: lockkit.Item{":token": attribute.Number(token), ":done": attribute.Number(done.UnixMilli())},
		ExpressionAttributeNames: map[string]string{
			"#fence": lockitem.AttrFence, "#tick": lockitem.AttrTick, "#owner": lockitem.AttrOwner,
			"#run": lockitem.AttrRun, "#prev": lockitem.AttrPrev, "#stop": lockitem.AttrStop, "#pending": lockitem.AttrPending,
			"#chain": lockitem.AttrChain, "#retry": lockitem.AttrRetry,
		},
	}

	_, err = l.client.UpdateItem(ctx, in)
	if err == nil && spec.Partitions > 0 {
		return l.releasePartitions(ctx, spec.Name)
	}
	if _, otherTick := errors.AsType[*types.ConditionalCheckFailedException](err); !otherTick {
		return err
	}

	item := maps.Clone(key)
	item[lockitem.AttrType] = attribute.String("LOCK")
	item[lockitem.AttrFence] = attribute.Number(token)
	if !done.IsZero() { // a lock without a completed tick makes this the job's first run
		item[lockitem.AttrTick] = attribute.Number(done.UnixMilli())
	}
	_, err = l.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: in.TableName, Item: item})
	return errors.Join(err, l.deletePartitions(ctx, spec))
}

// releasePartitions frees the locks of an unfinished simulated tick. No simulated run is in
// progress, so every holder is dead.
func (l *dateLocks) releasePartitions(ctx context.Context, name string) error {
	s, err := l.controls.Look(ctx, name)
	for _, p := range s.Partitions {
		if p.State.Held() {
			err = errors.Join(err, l.controls.Release(ctx, p.State, "solotick up", "its simulation has ended"))
		}
	}
	return err
}

// deletePartitions deletes the partition locks of earlier simulations. A partition that has
// completed a later date would otherwise count as done.
func (l *dateLocks) deletePartitions(ctx context.Context, spec job.Spec) error {
	if spec.Partitions == 0 {
		return nil
	}
	for p := range job.MaxPartitions { // an earlier simulation may have had more partitions
		key, err := l.table.Key(job.PartitionLock(spec.Name, p))
		if err != nil {
			return err
		}
		if _, err := l.client.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: aws.String(l.table.Table()), Key: key}); err != nil {
			return err
		}
	}
	return nil
}

// adoptSimulatedToken raises the token of a job's regular lock to the highest token of its
// simulated runs. simulateOnce reserves only one token, but each continuation uses another.
func (p *Playground) adoptSimulatedToken(ctx context.Context, name string) error {
	s, err := p.dates.controls.Look(ctx, name)
	if err != nil {
		return err
	}
	for _, partition := range s.Partitions {
		s.Token = max(s.Token, partition.State.Token)
	}
	defer p.showLock(ctx, name)
	return p.raiseToken(ctx, name, s.Token)
}

// dateFunction derives the function for simulated dates from the job's regular function.
func (p *Playground) dateFunction(own lambda.Function, j *deployedJob) (lambda.Function, error) {
	f := own
	f.Name = j.dates.function
	f.Retries = 0
	f.Env = maps.Clone(own.Env)
	f.Env["SOLOTICK_LOCK_TABLE"] = forDates(p.Locks)
	f.Env["SOLOTICK_EVENT_BUS"] = forDates(bus)
	f.EnvFor = func(id string) map[string]string {
		caller := endpoint.CallerOf(p.logStream(id))
		p.dates.runners.Store(caller, j.dates)
		return map[string]string{"AWS_SDK_UA_APP_ID": caller}
	}
	if j.Spec.After != "" { // the upstream jobs have not completed the simulated ticks
		if err := override(f.Env, j, "after", ""); err != nil {
			return f, err
		}
	}
	if j.Spec.MaxAge == 0 {
		return f, nil
	}
	// Disable MaxAge. The function compares the tick with the real clock, so it would treat a
	// simulated past tick as expired.
	return f, override(f.Env, j, "maxAge", 0)
}

// override changes one of a job's settings in its environment variables.
func override(env map[string]string, j *deployedJob, setting string, value any) error {
	spec := map[string]any{}
	if given := env[describe.Spec]; given != "" {
		if err := json.Unmarshal([]byte(given), &spec); err != nil {
			return fmt.Errorf("invalid %s for job %s: %w", describe.Spec, j.Spec.Name, err)
		}
	}
	maps.DeleteFunc(spec, func(field string, _ any) bool { return strings.EqualFold(field, setting) })
	spec[setting] = value
	text, err := json.Marshal(spec)
	env[describe.Spec] = string(text)
	return err
}
