package observer

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// queued is an invocation that Lambda has accepted.
type queued struct {
	function string
	payload  []byte
}

var longJob = job.Spec{Name: "long", Schedule: "cron(0 2 * * ? *)", FinishWithin: 24 * time.Hour}

// longStack is a stack with longJob.
type longStack struct {
	*world
	job     manifest.Job
	reads   int // of the manifest
	invoked []queued
}

func inLongStack(t *testing.T, test func(*longStack)) {
	t.Helper()
	inWorld(t, func(w *world) {
		s := &longStack{world: w, job: manifest.Job{Spec: longJob, Function: "f-long", Observer: "f-observer", Event: map[string]any{"report": "daily"}}}
		w.stack.path, w.stack.observer = manifest.Path(accounttest.Stack), "f-observer"
		w.cloud.Cloud.Manifest = func() manifest.Manifest {
			return manifest.Manifest{Table: manifest.Table{Name: "locks"}, Jobs: []manifest.Job{s.job}}
		}
		w.cloud.Cloud.Deployed = func() time.Time { s.reads++; return time.Time{} }
		w.cloud.OnInvoke = func(function string, payload []byte) { s.invoked = append(s.invoked, queued{function, payload}) }
		w.invoker = lambdaInvoker{lambda.NewFromConfig(w.cloud.Config()), w.o.Logger}
		w.restart()
		test(s)
	})
}

// yield runs the job for one page of work, leaves the tick unfinished and returns the run's event.
func (s *longStack) yield(tick time.Time) events.Envelope {
	s.Helper()
	res, err := singleton.Do(s.Context(), s.locks, longJob, events.Tick{Time: tick, Source: events.KindSchedule}, func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, run.Cursor+"x"), run.Yield())
	})
	if err != nil {
		s.Fatal(err)
	}
	header := events.Header{Version: events.SchemaVersion, Job: longJob.Name, Tick: tick, RunID: "run", At: time.Now()}
	return events.Envelope{ID: "id", Detail: events.RunEnded{Header: header, Began: tick, Outcome: string(res.Outcome)}}
}

// wantInvoked passes an event to the observer and checks the total number of invocations.
func (s *longStack) wantInvoked(e events.Envelope, want int) {
	s.Helper()
	if err := s.o.OnEvent(s.Context(), e); err != nil || len(s.invoked) != want {
		s.Fatalf("%d invocations, error %v; want %d", len(s.invoked), err, want)
	}
}

func TestProgressInvokesJobOnceWithItsInput(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		e := s.yield(time.Now())
		s.wantInvoked(e, 1)
		s.wantInvoked(e, 1)
		in, payload := s.invoked[0], map[string]any{}
		if err := json.Unmarshal(in.payload, &payload); err != nil || payload["report"] != "daily" || payload[events.ContinuationField] == nil {
			t.Errorf("payload %s, %v", in.payload, err)
		}
		if in.function != "f-long" || s.reads != 1 {
			t.Errorf("invoked %s after %d manifest reads", in.function, s.reads)
		}
	})
}

func TestContinuationsFollowManifest(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		tick := time.Now()
		s.job.Observer = "another observer"
		s.wantInvoked(s.yield(tick), 0)
		s.job.Observer = "f-observer"
		time.Sleep(manifestLifetime)
		s.wantInvoked(s.yield(tick), 1)
		s.cloud.Fail("GetParametersByPath", "throttled")
		time.Sleep(manifestLifetime)
		s.wantInvoked(s.yield(tick), 2)
	})
}

func TestHistoryAndContinuationsFailSeparately(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		e := s.yield(time.Now())
		s.cloud.Fail("GetParametersByPath", "throttled")
		err := s.o.OnEvent(s.Context(), e)
		if entries, _ := s.o.History.List(s.Context(), longJob.Name, history.Query{}); !awserr.HasCode(err, "throttled") || len(entries) != 1 {
			t.Errorf("without the manifest: %d entries, error %v", len(entries), err)
		}
		s.cloud.Fail("GetParametersByPath", "")
		e.ID = "" // the history rejects an event without an ID
		if err := s.o.OnEvent(s.Context(), e); err == nil || len(s.invoked) != 1 {
			t.Errorf("without the history: %d invocations, error %v", len(s.invoked), err)
		}
	})
}

// A function that crashes during init never updates the lock item.
func TestPollRetriesMissedTickUntilOverdue(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		due := time.Now().Add(2 * time.Hour)
		if logged, at := s.pollUntil(due.Add(time.Hour), longJob); !strings.Contains(logged, "job failing") || len(s.invoked) < 3 {
			t.Errorf("after %d invocations, logged %q at %s", len(s.invoked), logged, at)
		}
		for time.Since(due) < 48*time.Hour && !strings.Contains(s.pollJob(longJob, false), "job overdue") {
			time.Sleep(overdue.Every)
		}
		if late := time.Since(due) - longJob.FinishWithin; late < 0 || late > 3*overdue.Every || len(s.invoked) < 5 || len(s.invoked) > 20 {
			t.Errorf("overdue %s after FinishWithin, with %d invocations", late, len(s.invoked))
		}
	})
}

func TestPollContinuesJobWithDisabledSchedule(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.yield(time.Now())
		time.Sleep(overdue.Every)
		if s.pollJob(longJob, true); len(s.invoked) != 1 {
			t.Errorf("%d invocations, want 1", len(s.invoked))
		}
	})
}

func TestMissingManifestMeansNoJobsYet(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.cloud.Cloud.Stack = "another"
		s.wantInvoked(s.yield(time.Now()), 0)
		s.pollJob(longJob, false)
		s.cloud.Cloud.Stack = accounttest.Stack
		if s.nextMinute(); len(s.invoked) != 1 {
			t.Errorf("%d invocations after the manifest was created, want 1", len(s.invoked))
		}
	})
}

// nextMinute waits a minute and sends the event of a stack that has a job with FinishWithin.
func (s *longStack) nextMinute() {
	s.Helper()
	time.Sleep(overdue.WorkEvery)
	input, err := json.Marshal(overdue.Input{
		Jobs:      []overdue.JobEntry{overdue.NewJob(longJob, 0, false), overdue.NewJob(weekly, 0, false)},
		Schedules: map[string]string{longJob.Name: longJob.Schedule}, Time: time.Now().Format(time.RFC3339),
	})
	if err = errors.Join(err, s.send(string(input))); err != nil {
		s.Fatal(err)
	}
}

func TestOnlyEveryTenthMinuteChecksAllJobs(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		for minute := 1; minute <= 30; minute++ {
			s.nextMinute()
			if full := minute%10 == 0; strings.Contains(s.log.String(), "jobs=2") != full || !full && s.log.Len() > 0 || minute < 10 && s.reads > 0 {
				t.Fatalf("minute %d: %d manifest reads, log %q", minute, s.reads, &s.log)
			}
		}
	})
}

// A returned error would make Lambda retry the event, and then fill the dead-letter queue.
func TestMinuteCheckLogsErrors(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.yield(time.Now())
		s.cloud.Fail("GetParametersByPath", "throttled")
		if s.nextMinute(); !strings.Contains(s.log.String(), "throttled") {
			t.Errorf("log %q", &s.log)
		}
	})
}
