package observer_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var longJob = job.Spec{Name: "long", Schedule: "cron(0 2 * * ? *)", FinishWithin: 24 * time.Hour}

// longStack is a stack with longJob.
type longStack struct {
	*stepped
	reads int // of the manifest
}

func inLongStack(t *testing.T, test func(*longStack)) {
	t.Helper()
	inSteppedStack(t, func(steps *stepped) {
		s := &longStack{stepped: steps}
		s.Account.Cloud.Deployed = func() time.Time {
			s.reads++
			return time.Time{}
		}
		test(s)
	}, longJob)
}

// yield runs the job for one page of work, leaves the tick unfinished and returns the run's event.
func (s *longStack) yield(tick time.Time) events.Envelope {
	s.Helper()
	res, err := singleton.Do(s.Context(), s.Locks, longJob, events.Tick{Time: tick, Source: events.KindSchedule}, func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, run.Cursor+"x"), run.Yield())
	})
	s.Must(err)
	header := events.Header{Version: events.SchemaVersion, Job: longJob.Name, Tick: tick, RunID: "run", At: time.Now()}
	return events.Envelope{ID: "id", Detail: events.RunEnded{Header: header, Began: tick, Outcome: string(res.Outcome)}}
}

// wantInvoked passes an event to the observer and checks the total number of invocations.
func (s *longStack) wantInvoked(e events.Envelope, want int) {
	s.Helper()
	if err := s.Observer.OnEvent(s.Context(), e); err != nil || len(s.queue) != want {
		s.Fatalf("%d invocations, error %v; want %d", len(s.queue), err, want)
	}
}

func TestProgressInvokesJobOnceWithItsInput(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.DeployJob(manifest.Job{Spec: longJob, Function: "f-long", Event: map[string]any{"report": "daily"}})
		e := s.yield(time.Now())
		s.wantInvoked(e, 1)
		s.wantInvoked(e, 1)
		in, payload := s.queue[0], map[string]any{}
		if err := json.Unmarshal(in.payload, &payload); err != nil || payload["report"] != "daily" || payload[events.ContinuationField] == nil {
			t.Errorf("payload %s, %v", in.payload, err)
		}
		if in.target != "f-long" || s.reads != 1 {
			t.Errorf("invoked %s after %d manifest reads", in.target, s.reads)
		}
	})
}

func TestContinuationsFollowManifest(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		tick := time.Now()
		s.DeployJob(manifest.Job{Spec: longJob, Observer: "another observer"})
		s.wantInvoked(s.yield(tick), 0)
		s.DeployJob(manifest.Job{Spec: longJob})
		time.Sleep(observer.ManifestLifetime)
		s.wantInvoked(s.yield(tick), 1)
		s.Account.Fail("GetParametersByPath", "throttled")
		time.Sleep(observer.ManifestLifetime)
		s.wantInvoked(s.yield(tick), 2)
	})
}

func TestHistoryAndContinuationsFailSeparately(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		e := s.yield(time.Now())
		s.Account.Fail("GetParametersByPath", "throttled")
		err := s.Observer.OnEvent(s.Context(), e)
		if entries, _ := s.Observer.History.List(s.Context(), longJob.Name, history.Query{}); !awserr.HasCode(err, "throttled") || len(entries) != 1 {
			t.Errorf("without the manifest: %d entries, error %v", len(entries), err)
		}
		s.Account.Fail("GetParametersByPath", "")
		e.ID = "" // the history rejects an event without an ID
		if err := s.Observer.OnEvent(s.Context(), e); err == nil || len(s.queue) != 1 {
			t.Errorf("without the history: %d invocations, error %v", len(s.queue), err)
		}
	})
}

// A function that crashes during init never updates the lock item.
func TestPollRetriesMissedTickUntilOverdue(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		due := time.Now().Add(2 * time.Hour)
		if m := s.nextMessage(due.Add(time.Hour)); m.Subject != "solotick: long is failing" || len(s.queue) < 3 {
			t.Errorf("after %d invocations, got the message %q at %s", len(s.queue), m.Subject, m.At)
		}
		s.contains(s.nextMessage(due.Add(2*day)).Subject, "long is overdue")
		if late := time.Since(due) - longJob.FinishWithin; late < 0 || late > 3*overdue.Every || len(s.queue) < 5 || len(s.queue) > 20 {
			t.Errorf("overdue %s after FinishWithin, with %d invocations", late, len(s.queue))
		}
	})
}

func TestPollContinuesJobWithDisabledSchedule(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.yield(time.Now())
		time.Sleep(overdue.Every)
		s.DeployJob(manifest.Job{Spec: longJob, Disabled: true})
		if s.check(); len(s.queue) != 1 {
			t.Errorf("%d invocations, want 1", len(s.queue))
		}
	})
}

func TestMissingManifestMeansNoJobsYet(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.Account.Cloud.Stack = "another"
		s.wantInvoked(s.yield(time.Now()), 0)
		s.check()
		s.Account.Cloud.Stack = installation.Name
		if s.nextMinute(); len(s.queue) != 1 {
			t.Errorf("%d invocations after the manifest was created, want 1", len(s.queue))
		}
	})
}

// nextMinute waits a minute, clears the observer's log and sends the event of its schedule.
func (s *longStack) nextMinute() {
	s.Helper()
	time.Sleep(overdue.WorkEvery)
	s.TakeObserverLog()
	s.SendCheck()
	s.Settle()
	s.Must(errors.Join(s.TakeObserverErrors()...))
}

func TestOnlyEveryTenthMinuteChecksAllJobs(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.DeployJob(manifest.Job{Spec: weekly})
		for minute := 1; minute <= 30; minute++ {
			s.nextMinute()
			if full := minute%10 == 0; strings.Contains(s.ObserverLog(), "jobs=2") != full || !full && s.ObserverLog() != "" || minute < 10 && s.reads > 0 {
				t.Fatalf("minute %d: %d manifest reads, log %q", minute, s.reads, s.ObserverLog())
			}
		}
	})
}

// A returned error would make Lambda retry the event, and then fill the dead-letter queue.
func TestMinuteCheckLogsErrors(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.yield(time.Now())
		s.Account.Fail("GetParametersByPath", "throttled")
		if s.nextMinute(); !strings.Contains(s.ObserverLog(), "throttled") {
			t.Errorf("log %q", s.ObserverLog())
		}
	})
}
