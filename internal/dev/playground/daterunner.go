package playground

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// dateRunner runs a job for other dates than today's, by a function of its own with the same
// program. Its locks are in another table, so that what the schedule's lock says of the job
// does not change, whenever it ends. DynamoDB answers the function with the date that is
// played, which is how a run knows that its tick is due.
type dateRunner struct {
	function string
	offset   atomic.Int64                // from the present to the date that is played
	playing  atomic.Pointer[playedDates] // nil: none are
}

// playedDates are dates that are being played.
type playedDates struct {
	stop  context.CancelCauseFunc // lets the run in progress end and no other begin
	ended chan struct{}
}

// stopAfterRun lets the run in progress end and no other begin. It reports false if nothing
// is played.
func (r *dateRunner) stopAfterRun(cause error) bool {
	dates := r.playing.Load()
	if dates != nil {
		dates.stop(cause)
	}
	return dates != nil
}

// awaitIdle waits for the end of what is played, and reports false if ctx ended first.
func (r *dateRunner) awaitIdle(ctx context.Context) bool {
	dates := r.playing.Load()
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

func (r *dateRunner) setNow(tick time.Time) { r.offset.Store(int64(time.Until(tick))) }

// dateLocks are the locks for played dates.
type dateLocks struct {
	client   *dynamodb.Client
	table    *lockkit.LockTable // has the locks of played runs
	controls *control.Controls  // of that table
	// schedules has the locks of the schedules' runs, which are held while a date is played.
	schedules *lockkit.LockTable

	runners sync.Map // from a process's name at the endpoint to its *dateRunner
}

// datesHolder is the holder of a schedule's lock while a date is played, as commands show it.
const datesHolder = "solotick up, which plays other dates of this job"

// forDates is the name of the function, table or bus that is used for played dates.
func forDates(name string) string { return name + "-dates" }

func (l *dateLocks) open(client *dynamodb.Client, locks string) (err error) {
	l.client = client
	if l.table, err = lockkit.New(client, forDates(locks), lockOptions...); err != nil {
		return err
	}
	l.controls = control.New(l.table)
	l.schedules, err = lockkit.New(client, locks, append(lockOptions, lockkit.WithHolderLabel(datesHolder))...)
	return err
}

// now is the date of DynamoDB's answers to a caller; zero: the present.
func (l *dateLocks) now(caller string) time.Time {
	found, _ := l.runners.Load(caller)
	if r, is := found.(*dateRunner); is {
		return time.Now().Add(time.Duration(r.offset.Load()))
	}
	return time.Time{}
}

// prepareLock frees the lock of a job's played runs, with the last completed tick and the
// last token. If that is the lock's tick already, its checkpoint stays, so that a run that
// did not complete continues.
func (l *dateLocks) prepareLock(ctx context.Context, job string, done time.Time, token int64) error {
	key, err := l.table.Key(job)
	if err != nil {
		return err
	}
	in := &dynamodb.UpdateItemInput{
		TableName: aws.String(l.table.Table()), Key: key,
		UpdateExpression:          aws.String("SET #fence = :token REMOVE #owner, #run, #prev, #stop, #pending"),
		ConditionExpression:       aws.String("#tick = :done"),
		ExpressionAttributeValues: lockkit.Item{":token": attribute.Number(token), ":done": attribute.Number(done.UnixMilli())},
		ExpressionAttributeNames: map[string]string{
			"#fence": lockkit.AttrFence, "#tick": lockkit.AttrTick, "#owner": lockkit.AttrOwner,
			"#run": lockkit.AttrRun, "#prev": lockkit.AttrPrev, "#stop": lockkit.AttrStop, "#pending": lockkit.AttrPending,
		},
	}
	_, err = l.client.UpdateItem(ctx, in)
	if _, otherTick := errors.AsType[*types.ConditionalCheckFailedException](err); !otherTick {
		return err
	}
	item := maps.Clone(key)
	item[lockkit.AttrType], item[lockkit.AttrFence] = attribute.String("LOCK"), attribute.Number(token)
	if !done.IsZero() { // else the first run begins like that of a new job
		item[lockkit.AttrTick] = attribute.Number(done.UnixMilli())
	}
	_, err = l.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: in.TableName, Item: item})
	return err
}

// resolveHolder replaces the holder of a schedule's lock by the run of the date that is
// played, for which the lock is held.
func (l *dateLocks) resolveHolder(ctx context.Context, state control.State) (control.State, error) {
	if state.Holder != datesHolder {
		return state, nil
	}
	played, err := l.controls.Look(ctx, state.Job)
	state.Owner, state.Holder, state.Lease, state.Renewed, state.Run, state.Prev = played.Owner, played.Holder, played.Lease, played.Renewed, played.Run, played.Prev
	return state, err
}

// dateFunction is the function that runs a job's dates, made from that of its schedule.
func (p *Playground) dateFunction(own lambda.Function, j *deployedJob) (lambda.Function, error) {
	f := own
	f.Name, f.Retries = j.dates.function, 0
	f.Env = maps.Clone(own.Env)
	f.Env["SOLOTICK_LOCK_TABLE"], f.Env["SOLOTICK_EVENT_BUS"] = forDates(p.Locks), forDates(bus)
	f.EnvFor = func(id string) map[string]string {
		caller := endpoint.CallerOf(p.logStream(id))
		p.dates.runners.Store(caller, j.dates)
		return map[string]string{"AWS_SDK_UA_APP_ID": caller}
	}
	if j.Spec.MaxAge == 0 {
		return f, nil
	}
	// By the function's own clock the tick may be years old.
	spec := map[string]any{}
	if given := f.Env[describe.Spec]; given != "" {
		if err := json.Unmarshal([]byte(given), &spec); err != nil {
			return f, fmt.Errorf("%s of job %s: %w", describe.Spec, j.Spec.Name, err)
		}
	}
	maps.DeleteFunc(spec, func(field string, _ any) bool { return strings.EqualFold(field, "maxAge") })
	spec["maxAge"] = 0
	text, err := json.Marshal(spec)
	f.Env[describe.Spec] = string(text)
	return f, err
}
