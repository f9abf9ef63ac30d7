package observer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// weekly is the monitored job.
var weekly = job.Spec{Name: "weekly", Schedule: "cron(0 2 ? * SAT *)", Timeout: 5 * time.Minute}

type world struct {
	*testing.T
	o      *Observer
	client *dynamodb.Client
	locks  *lockkit.LockTable
	log    bytes.Buffer

	env     map[string]string
	aws     aws.Config
	stack   *stackJobs
	invoker Invoker // replaces Lambda unless nil

	cloud    *accounttest.Account // serves the stack's manifest, schedules and functions
	schedule accounttest.Object   // overrides fields of every job's schedule
}

func inWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newWorld(t)) })
}

func newWorld(t *testing.T) *world {
	t.Helper()
	client := locktest.New().Client()
	if err := locktest.CreateTable(t.Context(), client, "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(client, "locks")
	if err != nil {
		t.Fatal(err)
	}
	w := &world{T: t, client: client, locks: locks, env: map[string]string{}, cloud: accounttest.New(), schedule: accounttest.Object{}}
	w.stack = newStackJobs(&wiring.App{AWS: w.cloud.Config(), Logger: slog.New(slog.NewTextHandler(&w.log, &slog.HandlerOptions{Level: slog.LevelDebug}))}, "", "")
	w.restart()
	return w
}

// restart creates the observer with the current variables and AWS configuration.
func (w *world) restart() {
	w.Helper()
	app := &wiring.App{Locks: w.locks, PartitionKey: "pk", SortKey: "sk", AWS: w.aws, Logger: w.stack.app.Logger}
	o, err := New(func(name string) string { return w.env[name] }, app, w.client)
	if err != nil {
		w.Fatal(err)
	}
	if installed, is := o.Jobs.(*installationJobs); is {
		installed.stack = w.stack
	} else {
		o.Jobs = w.stack
	}
	if w.o = o; w.invoker != nil {
		o.Invoker = w.invoker
	}
}

// deploySchedules creates the schedules of an input. Each is named after its expression.
func (w *world) deploySchedules(input string) {
	var in overdue.Input
	_ = json.Unmarshal([]byte(input), &in) // other inputs have no schedules
	for _, name := range in.Schedules {
		maps.Copy(w.cloud.Schedule(name, name, "", ""), w.schedule)
	}
}

func (w *world) send(input string) error {
	w.deploySchedules(input)
	w.log.Reset()
	return w.o.Handle(w.Context(), json.RawMessage(input))
}

// complete runs a job and completes a tick.
func (w *world) complete(spec job.Spec) {
	w.Helper()
	tick := events.Tick{Time: time.Now().Truncate(time.Second), Source: events.KindSchedule}
	res, err := singleton.Do(w.Context(), w.locks, spec, tick, func(context.Context, *singleton.Run) error { return nil })
	if err != nil || res.Outcome != singleton.Completed {
		w.Fatal(res, err)
	}
}

// pollJob runs one observer poll and returns the messages logged for the job, except its health.
func (w *world) pollJob(spec job.Spec, disabled bool) string {
	w.Helper()
	input, err := json.Marshal(overdue.Input{Jobs: []overdue.JobEntry{overdue.NewJob(spec, 0, disabled)}, Schedules: map[string]string{spec.Name: spec.Schedule}})
	if err != nil {
		w.Fatal(err)
	}
	if err := w.send(string(input)); err != nil {
		w.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(w.log.String()), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, `msg="job health"`) })
	last := len(lines) - 1
	if !strings.Contains(lines[last], `msg="jobs looked after" jobs=1`) {
		w.Errorf("the poll's last log line is %q", lines[last])
	}
	return strings.Join(lines[:last], "\n")
}

// pollUntil polls every ten minutes and returns the first message about the job and its time.
func (w *world) pollUntil(end time.Time, spec job.Spec) (string, time.Time) {
	w.Helper()
	for ; time.Now().Before(end); time.Sleep(overdue.Every) {
		if logged := w.pollJob(spec, false); logged != "" {
			return logged, time.Now()
		}
	}
	return "", time.Time{}
}

func TestObserverStoresEachEventOnce(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		files, err := filepath.Glob("../../../events/testdata/outbound/*.json")
		if err != nil || len(files) != 5 {
			w.Fatalf("%v, %v", files, err)
		}
		for _, f := range files {
			raw, err := os.ReadFile(f)
			if err != nil {
				w.Fatal(err)
			}
			for range 2 {
				if err := w.send(string(raw)); err != nil {
					w.Errorf("%s: %v", f, err)
				}
			}
			if !strings.Contains(w.log.String(), "kept=false") {
				w.Errorf("%s: the second time: %s", f, w.log.String())
			}
		}
		entries, err := w.o.History.List(w.Context(), "nightly-report", history.Query{})
		if err != nil || len(entries) != 4 { // a run's end replaces its start
			w.Errorf("%d entries, %v", len(entries), err)
		}
	})
}

func TestObserverRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		for input, want := range map[string]string{
			`{}`:                  `an event with source ""`,
			`{"source":"aws.s3"}`: `an event with source "aws.s3"`,
			`{"overdue":7}`:       `job list 7`,
			`{"overdue":[{"schedule":"rate(1 day)"}]}`: `invalid job ""`,
			`7`: "invalid EventBridge envelope",
		} {
			if err := w.send(input); err == nil || !strings.Contains(err.Error(), want) {
				w.Errorf("%s: got %v, want %s", input, err, want)
			}
		}
		if err := w.send(`{"source":"solotick","id":"1","detail-type":"of tomorrow","detail":{}}`); err != nil || !strings.Contains(w.log.String(), "event skipped") {
			w.Errorf("event from a newer producer: %v, %s", err, w.log.String())
		}
		for _, older := range []string{`{"overdue":["weekly"]}`, `{"overdue":[{"job":"weekly","expected_interval_s":691200}]}`} {
			if err := w.send(older); err != nil || !strings.Contains(w.log.String(), "deploy the stack again") {
				w.Errorf("input from an older stack: %v, %s", err, w.log.String())
			}
		}
	})
}

func TestInvalidEntryRaisesOnlyItsOwnAlarm(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		for entry, want := range map[string]string{`{"job":"j","schedule":"rate(1 day)"}`: "takes_s 0", `{"job":"j","schedule":"@daily","takes_s":60}`: "@daily"} {
			err := w.send(`{"overdue":[` + entry + `]}`)
			if log := w.log.String(); err != nil || !strings.Contains(log, `msg="job overdue" job=j`) || !strings.Contains(log, want) || !strings.Contains(log, "jobs looked after") {
				w.Errorf("%s: error %v, log %s", entry, err, log)
			}
		}
	})
}

func TestObserverReportsMissedTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inWorld(t, func(w *world) { // starts at midnight on Saturday, 2000-01-01
		if logged, at := w.pollUntil(time.Date(2000, 1, 3, 2, 0, 0, 0, time.UTC), weekly); !strings.Contains(logged, `level=ERROR msg="job overdue" job=weekly due=2000-01-01T02:00:00.000Z`) || !at.Equal(time.Date(2000, 1, 1, 2, 10, 0, 0, time.UTC)) {
			w.Errorf("before the first run: got %q at %s", logged, at)
		}
		w.complete(weekly) // manual run
		if logged, at := w.pollUntil(time.Date(2000, 1, 8, 2, 6, 0, 0, time.UTC), weekly); logged != "" {
			w.Errorf("after the manual run: %q at %s", logged, at)
		}
		if logged, _ := w.pollUntil(time.Date(2000, 1, 9, 0, 0, 0, 0, time.UTC), weekly); !strings.Contains(logged, "due=2000-01-08T02:00:00.000Z last_completed=2000-01-01T02:10:00.000Z") {
			w.Errorf("a week later: %q", logged)
		}
		w.complete(weekly)
		if logged := w.pollJob(weekly, false); logged != "" {
			w.Errorf("after a completed tick: %q", logged)
		}
	})
}

func TestScheduleChangeRestartsMonitoring(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inWorld(t, func(w *world) {
		w.complete(weekly)
		w.pollJob(weekly, false)
		time.Sleep(2*24*time.Hour + 12*time.Hour)
		daily := weekly
		daily.Schedule = "cron(0 2 * * ? *)"
		if logged, at := w.pollUntil(time.Date(2000, 1, 6, 0, 0, 0, 0, time.UTC), daily); !at.Equal(time.Date(2000, 1, 4, 2, 10, 0, 0, time.UTC)) {
			w.Errorf("after changing to a daily schedule: got %q at %s", logged, at)
		}
		for range 3 * 24 * 6 {
			if logged := w.pollJob(daily, true); logged != "" {
				w.Fatalf("while the schedule is disabled: got %q", logged)
			}
			time.Sleep(overdue.Every)
		}
		if logged := w.pollJob(daily, false); logged != "" {
			w.Errorf("after enabling the schedule: got %q", logged)
		}
	})
}

func TestPausedJobIsNotOverdue(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inWorld(t, func(w *world) {
		daily := weekly
		daily.Schedule = "cron(0 2 * * ? *)"
		w.pollJob(daily, false)
		end := time.Date(2000, 1, 5, 12, 5, 0, 0, time.UTC)
		if _, err := w.o.controls.Pause(w.Context(), daily.Name, control.Pause{By: "ana", Why: "moving", Until: end}); err != nil {
			w.Fatal(err)
		}
		for ; time.Now().Before(end); time.Sleep(overdue.Every) {
			if got := w.pollJob(daily, false); !strings.Contains(got, `level=INFO msg="job paused" job=weekly`) || !strings.Contains(got, "by=ana") || strings.Contains(got, "overdue") {
				w.Fatalf("while it is paused: %s", got)
			}
		}
		// Once the pause expires, the observer expects the job to complete its next tick.
		if logged, at := w.pollUntil(end.AddDate(0, 0, 3), daily); !strings.Contains(logged, "job overdue") || !at.Equal(time.Date(2000, 1, 6, 2, 10, 0, 0, time.UTC)) {
			w.Errorf("after the pause: %q at %s", logged, at)
		}
	})
}

// A pause can start and end between two polls.
func TestTickSkippedByPauseIsNotOverdue(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	due := time.Date(2000, 1, 3, 2, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		begin, end time.Duration // pause bounds, relative to the due time
		missed     time.Time     // the first missed tick
	}{
		{-4 * time.Minute, 3 * time.Minute, due.AddDate(0, 0, 1)},
		{-time.Hour, time.Hour, due.AddDate(0, 0, 1)},
		{-time.Hour, -2 * time.Minute, due},
	} {
		for _, expires := range []bool{true, false} {
			inWorld(t, func(w *world) {
				daily := weekly
				daily.Schedule = "cron(0 2 * * ? *)"
				time.Sleep(time.Until(due.AddDate(0, 0, -1)))
				w.complete(daily) // the job's last run
				p, logged := control.Pause{By: "ana", Why: "moving"}, ""
				if expires {
					p.Until = due.Add(c.end)
				}
				for ; !strings.Contains(logged, "job overdue") && time.Now().Before(due.AddDate(0, 0, 2)); time.Sleep(time.Minute) {
					switch now := time.Now(); {
					case now.Equal(due.Add(c.begin)):
						var err error
						if p, err = w.o.controls.Pause(w.Context(), daily.Name, p); err != nil {
							w.Fatal(err)
						}
					case now.Equal(due.Add(c.end)) && !expires:
						w.resume(daily.Name, p)
					case now.Minute()%10 == 5:
						logged = w.pollJob(daily, false)
					}
				}
				if want := "due=" + c.missed.Format("2006-01-02T15:04:05"); !strings.Contains(logged, want) {
					w.Errorf("paused from %s to %s, expires %t: %q, want %s", c.begin, c.end, expires, logged, want)
				}
			})
		}
	}
}

// resume ends a pause as `solotick resume` does.
func (w *world) resume(name string, p control.Pause) {
	w.Helper()
	if err := w.o.controls.Resume(w.Context(), name, p.ID); err != nil {
		w.Fatal(err)
	}
	detail, err := events.EncodeDetail(events.ControlChanged{
		Header: events.Header{Job: name, At: time.Now()}, Control: events.ControlResume, ControlID: p.ID, By: "ben",
	})
	if err != nil {
		w.Fatal(err)
	}
	if err := w.send(fmt.Sprintf(`{"source": %q, "id": "resumed", "detail-type": %q, "detail": %s}`, events.Source, events.TypeControlChanged, detail)); err != nil {
		w.Fatal(err)
	}
}

func TestManualRunDoesNotShiftRate(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		rate := weekly
		rate.Schedule = "rate(1 day)"
		w.pollJob(rate, false)
		time.Sleep(3 * time.Hour)
		delivered := time.Now()
		for _, source := range []events.Kind{events.KindSchedule, events.KindManual} {
			w.complete(rate)
			d := events.RunEnded{Header: events.Header{Job: rate.Name, Tick: time.Now(), RunID: string(source), At: time.Now()}, Began: time.Now(), Outcome: "completed", TickSource: source}
			if _, err := w.o.History.Put(w.Context(), events.Envelope{ID: string(source), Detail: d}); err != nil {
				w.Fatal(err)
			}
			time.Sleep(5 * time.Hour)
		}
		if logged, at := w.pollUntil(delivered.AddDate(0, 0, 5), rate); !at.Equal(delivered.Add(24*time.Hour+10*time.Minute)) || !strings.Contains(logged, "job overdue") {
			w.Errorf("got %q at %s, want overdue ten minutes after tick %s", logged, at, delivered.AddDate(0, 0, 1))
		}
	})
}

// A corrupt lock blocks every run, so the job misses its ticks.
func TestJobWithCorruptLockIsOverdue(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.pollJob(weekly, false)
		item := map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "LOCK#weekly"}, "sk": &types.AttributeValueMemberS{Value: "LOCK"}, "owner": &types.AttributeValueMemberN{Value: "7"}}
		if _, err := w.client.PutItem(w.Context(), &dynamodb.PutItemInput{TableName: aws.String("locks"), Item: item}); err != nil {
			w.Fatal(err)
		}
		time.Sleep(3 * time.Hour)
		if logged := w.pollJob(weekly, false); !strings.Contains(logged, "job overdue") {
			w.Errorf("%q", logged)
		}
	})
}

// eventLog collects a run's events. A run publishes its start concurrently with its end.
type eventLog struct {
	mu      sync.Mutex
	details []events.Detail
}

func (l *eventLog) Publish(_ context.Context, details ...events.Detail) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.details = append(l.details, details...)
	return nil
}

const (
	hourlyCron = "cron(0 * * * ? *)"
	second     = time.Second
	minute     = time.Minute
	hour       = time.Hour
)

var errExport = errors.New("export failed")
