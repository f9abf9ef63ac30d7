package observer_test

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	weekly = job.Spec{Name: "weekly", Schedule: "cron(0 2 ? * SAT *)", Timeout: 5 * time.Minute}
	daily  = job.Spec{Name: weekly.Name, Schedule: nightlyCron, Timeout: weekly.Timeout} // the same job on another schedule
)

// send clears the observer's log, and passes an input to the observer.
func (f *stepped) send(input string) error {
	f.TakeObserverLog()
	return f.Observer.Handle(f.Context(), json.RawMessage(input))
}

// nextMessage runs a full check every ten minutes, until one sends a message. It returns that message, or the zero
// value at the end time.
func (f *stepped) nextMessage(end time.Time) simulation.Message {
	f.Helper()
	for ; time.Now().Before(end); time.Sleep(overdue.Every) {
		if messages := f.check(); len(messages) > 0 {
			return messages[0]
		}
	}
	return simulation.Message{}
}

// wantOverdue checks that the next message comes at a time, and reports a tick as overdue.
func (f *stepped) wantOverdue(tick, at time.Time) {
	f.Helper()
	m := f.nextMessage(at.Add(overdue.Every))
	if !m.At.Equal(at) {
		f.Fatalf("got the message %q at %s, want one at %s", m.Subject, m.At, at)
	}
	f.contains(m.Subject, "is overdue")
	f.contains(m.Text, "tick "+tick.UTC().Format(time.RFC3339)+" did not complete")
}

func TestObserverStoresEachEventOnce(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		var log strings.Builder
		s.Observer.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		files, err := filepath.Glob("../../../events/testdata/outbound/*.json")
		if err != nil || len(files) != 5 {
			s.Fatalf("%v, %v", files, err)
		}
		for _, f := range files {
			raw, err := os.ReadFile(f)
			s.Must(err)
			for range 2 {
				log.Reset()
				if err := s.send(string(raw)); err != nil {
					s.Errorf("%s: %v", f, err)
				}
			}
			if !strings.Contains(log.String(), "kept=false") {
				s.Errorf("%s: the second time: %s", f, &log)
			}
		}
		entries, err := s.Observer.History.List(s.Context(), "nightly-report", history.Query{})
		if err != nil || len(entries) != 4 { // a run's end replaces its start
			s.Errorf("%d entries, %v", len(entries), err)
		}
	})
}

func TestObserverRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		for input, want := range map[string]string{
			`{}`:                  `an event with source ""`,
			`{"source":"aws.s3"}`: `an event with source "aws.s3"`,
			`{"overdue":7}`:       `job list 7`,
			`{"overdue":[{"schedule":"rate(1 day)"}]}`: `invalid job ""`,
			`{"overdue":["weekly"]}`:                   `job list ["weekly"]`,
			`{"overdue":[{"job":"weekly"}]}`:           "an entry has no schedule",
			`7`:                                        "invalid EventBridge envelope",
		} {
			if err := s.send(input); err == nil || !strings.Contains(err.Error(), want) {
				s.Errorf("%s: got %v, want %s", input, err, want)
			}
		}
		if err := s.send(`{"source":"solotick","id":"1","detail-type":"of tomorrow","detail":{}}`); err != nil || !strings.Contains(s.ObserverLog(), "event skipped") {
			s.Errorf("event from a newer producer: %v, %s", err, s.ObserverLog())
		}
	})
}

func TestInvalidEntryAlertsOnlyForItsJob(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{`{"job":"j","schedule":"rate(1 day)"}`: "takes_s 0", `{"job":"j","schedule":"@daily","takes_s":60}`: "@daily"} {
		inSteppedStack(t, func(s *stepped) {
			s.Must(s.send(`{"overdue":[` + entry + `]}`))
			s.contains(s.WantMessages("j is failing"), want)
			s.contains(s.ObserverLog(), "jobs looked after")
		})
	}
}

func TestObserverReportsMissedTick(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	inSteppedStack(t, func(s *stepped) { // starts at midnight on Saturday, 2000-01-01
		first := midnight.Add(2 * hour)
		s.wantOverdue(first, first.Add(overdue.Every))
		s.complete(weekly) // manual run
		s.poll(overdue.Every, "weekly recovered")

		second := first.AddDate(0, 0, 7)
		s.wantOverdue(second, second.Add(overdue.Every))
	}, weekly)
}

func TestScheduleChangeRestartsMonitoring(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.complete(weekly)
		s.poll(0)
		time.Sleep(2*day + 12*hour)
		s.DeployJob(manifest.Job{Spec: daily})
		due := time.Date(2000, 1, 4, 2, 0, 0, 0, time.UTC)
		s.wantOverdue(due, due.Add(overdue.Every))
		s.complete(daily)
		s.poll(overdue.Every, "weekly recovered")

		s.DeployJob(manifest.Job{Spec: daily, Disabled: true})
		if m := s.nextMessage(time.Now().Add(3 * day)); m.Subject != "" {
			s.Fatalf("while the schedule is disabled: got %q", m.Text)
		}
		s.DeployJob(manifest.Job{Spec: daily})
		s.poll(0)
	}, weekly)
}

func TestPausedJobIsNotOverdue(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.poll(0)
		end := time.Date(2000, 1, 5, 12, 5, 0, 0, time.UTC)
		if _, err := s.controls.Pause(s.Context(), daily.Name, control.Pause{By: "ana", Why: "moving", Until: end}); err != nil {
			s.Fatal(err)
		}

		// Once the pause expires, the observer expects the job to complete its next tick.
		due := time.Date(2000, 1, 6, 2, 0, 0, 0, time.UTC)
		s.wantOverdue(due, due.Add(overdue.Every))
	}, daily)
}

// A pause can start and end between two polls.
func TestTickSkippedByPauseIsNotOverdue(t *testing.T) {
	slow.SkipIfRace(t)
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
			inSteppedStack(t, func(s *stepped) {
				time.Sleep(time.Until(due.AddDate(0, 0, -1)))
				s.complete(daily) // the job's last run
				p := control.Pause{By: "ana", Why: "moving"}
				if expires {
					p.Until = due.Add(c.end)
				}
				for ; len(s.Messages()) == 0 && time.Now().Before(due.AddDate(0, 0, 2)); time.Sleep(time.Minute) {
					switch now := time.Now(); {
					case now.Equal(due.Add(c.begin)):
						var err error
						if p, err = s.controls.Pause(s.Context(), daily.Name, p); err != nil {
							s.Fatal(err)
						}
					case now.Equal(due.Add(c.end)) && !expires:
						s.Must(s.controls.Resume(s.Context(), daily.Name, p.ID))
						s.Must(s.Publish(s.Context(), events.ControlChanged{Header: events.Header{Job: daily.Name, At: now}, Control: events.ControlResume, ControlID: p.ID, By: "ben"}))
						s.Must(s.DeliverHeld())
					case now.Minute()%10 == 5:
						s.Must(s.Check())
					}
				}
				if text := s.WantMessages("weekly is overdue"); !strings.Contains(text, "tick "+c.missed.Format(time.RFC3339)) {
					s.Errorf("paused from %s to %s, expires %t: %q, want %s", c.begin, c.end, expires, text, c.missed)
				}
			}, daily)
		}
	}
}

func TestManualRunDoesNotShiftRate(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		rate := weekly
		rate.Schedule = "rate(1 day)"
		s.DeployJob(manifest.Job{Spec: rate})
		s.poll(0)
		time.Sleep(3 * time.Hour)
		delivered := time.Now()
		for _, source := range []events.Kind{events.KindSchedule, events.KindManual} {
			s.complete(rate)
			d := events.RunEnded{Header: events.Header{Job: rate.Name, Tick: time.Now(), RunID: string(source), At: time.Now()}, Began: time.Now(), Outcome: "completed", TickSource: source}
			if _, err := s.Observer.History.Put(s.Context(), events.Envelope{ID: string(source), Detail: d}); err != nil {
				s.Fatal(err)
			}
			time.Sleep(5 * time.Hour)
		}
		s.wantOverdue(delivered.Add(day), delivered.Add(day+overdue.Every))
	})
}

// A corrupt lock blocks every run, so the job misses its ticks.
func TestJobWithCorruptLockIsOverdue(t *testing.T) {
	t.Parallel()
	inSteppedStack(t, func(s *stepped) {
		s.poll(0)
		s.corrupt(weekly.Name, lockitem.AttrOwner, &types.AttributeValueMemberN{Value: "7"})
		s.poll(3*time.Hour, "weekly is overdue")
	}, weekly)
}
