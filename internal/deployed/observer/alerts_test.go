package observer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// monitored is a test observer that publishes alerts to a fake SNS topic.
type monitored struct {
	*world
	account *accounttest.Account
	input   string
}

// monitor enables alerts for the given jobs, or for discovered jobs if there are none.
func (w *world) monitor(a *accounttest.Account, jobs ...overdue.JobEntry) *monitored {
	w.Helper()
	env := map[string]string{installation.TopicVariable: "topic", installation.CommandVariable: "solotick --region us-east-1"}
	if jobs == nil {
		env[installation.LayerVariable], jobs = "layer", []overdue.JobEntry{}
	}
	input, err := json.Marshal(map[string]any{"overdue": jobs})
	if err != nil {
		w.Fatal(err)
	}
	w.env, w.aws = env, a.Config()
	w.restart()
	return &monitored{w, a, string(input)}
}

// poll waits, runs one poll and checks the subjects of its messages. If the account denies an
// operation, the poll must fail and must not log its summary.
func (m *monitored) poll(after time.Duration, want ...string) {
	m.Helper()
	time.Sleep(after)
	m.account.Messages = nil
	began := time.Now()
	err := m.send(m.input)
	if ok := m.account.Deny == ""; (err == nil) != ok || strings.Contains(m.log.String(), "jobs looked after") != ok {
		m.Fatalf("error %v, log %s", err, &m.log)
	}
	if took := time.Since(began); took > 2*time.Minute {
		m.Errorf("the poll took %s of its 5 minutes", took)
	}
	var got []string
	for _, message := range m.account.Messages {
		got = append(got, strings.TrimPrefix(message.Subject, "solotick: "))
	}
	if !slices.Equal(got, want) {
		m.Fatalf("messages %q, want %q", got, want)
	}
	table, scanErr := m.client.Scan(m.Context(), &dynamodb.ScanInput{TableName: aws.String("locks")})
	stored, jsonErr := json.Marshal(table)
	if scanErr != nil || jsonErr != nil || strings.Contains(fmt.Sprint(string(stored), &m.log, m.account.Messages, err), accounttest.Secret) {
		m.Errorf("an environment variable leaked, or the table is unreadable: %v, %v", scanErr, jsonErr)
	}
}

func (m *monitored) run(spec job.Spec, tick time.Time, result error) {
	m.Helper()
	_, err := singleton.Do(m.Context(), m.locks, spec, events.Tick{Time: tick.Truncate(time.Second)}, func(context.Context, *singleton.Run) error { return result })
	if !errors.Is(err, result) {
		m.Fatal(err)
	}
}

func hourlyReport() (*accounttest.Account, job.Spec) {
	a := accounttest.New()
	a.Adopted("report")
	a.Rule("hourly", "cron(0 * * * ? *)", "report", "")
	return a, job.Spec{Name: accounttest.FunctionARN + "report#rule/hourly"}
}

func TestEachChangeSendsOneAlert(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a, spec := hourlyReport()
		m := w.monitor(a)
		m.poll(0)
		m.run(spec, time.Now(), errors.New("disk full"))
		m.poll(overdue.Every, "report is failing")
		if got := a.Messages[0]; !strings.Contains(got.Text, "disk full") || !strings.Contains(got.Text, "solotick --region us-east-1 why report\n") || !json.Valid([]byte(got.Chat)) {
			w.Errorf("%+v", got)
		}
		m.run(spec, time.Now(), errors.New("another error"))
		m.poll(2*time.Hour, "report is overdue")
		m.complete(spec)
		m.poll(overdue.Every, "report recovered")
		m.poll(overdue.Every)
		m.poll(time.Hour, "report is overdue")

		if _, err := w.o.controls.Pause(w.Context(), spec.Name, control.Pause{By: "ana", Why: "repair", Until: time.Now().Add(15 * time.Minute)}); err != nil {
			w.Fatal(err)
		}
		m.poll(overdue.Every)
		m.poll(overdue.Every) // pausing or resuming a job must not send a recovery alert

		a.Function("report")
		m.poll(overdue.Every, "report disappeared")
		if text := a.Messages[0].Text; !strings.Contains(text, "history '"+spec.Name+"' --table locks") {
			w.Error(text)
		}
		m.poll(overdue.Every)
		a.Adopted("report")
		m.poll(24*time.Hour, "report missed ticks") // the earlier ticks stay listed, but those in between are not overdue
	})
}

func TestFailedListingKeepsMonitoring(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a, _ := hourlyReport()
		m := w.monitor(a)
		m.poll(0)
		a.Deny = "ListTargetsByRule"
		m.poll(overdue.Every)
		m.poll(2*time.Hour, "report is overdue")
		a.Deny = ""
		m.poll(overdue.Every)
	})
}

func TestStackAlertSurvivesFailedPublish(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		m := w.monitor(accounttest.New(), overdue.NewJob(weekly, 0, false))
		m.poll(0)
		m.account.Deny = "Publish"
		m.poll(3 * time.Hour)
		m.account.Deny = ""
		m.poll(overdue.Every, "weekly is overdue")
		m.poll(overdue.Every)
		if len(m.account.Calls) != 1 {
			w.Errorf("a stack's observer must only publish: %v", m.account.Calls)
		}
	})
}

func TestTicklessJobIsMonitoredByItsRuns(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a := accounttest.New()
		a.Adopted("purge", `SOLOTICK_INPUTS=["`+accounttest.Secret+`"]`)
		a.Rule("hourly", "rate(1 hour)", "purge", `"`+accounttest.Secret+`"`)
		functions, err := discovery.Find(w.Context(), a.Config(), discovery.Query{})
		if err != nil {
			w.Fatal(err)
		}
		m := w.monitor(a)
		for range 4 {
			m.run(discovery.Jobs(functions)[0].Spec, time.Time{}, nil)
			m.poll(time.Hour)
		}
		m.poll(2*overdue.Every, "purge is overdue")
	})
}

func TestOutageOfLargeAccountSendsSummary(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inWorld(t, func(w *world) {
		m := w.monitor(accounttest.Large())
		m.poll(0)
		m.poll(2*overdue.Every, "200 jobs changed: 200 overdue")
		if text := m.account.Messages[0].Text; len(text) > 8000 || !strings.Contains(text, "f0010") || m.account.Throttled == 0 {
			w.Errorf("%d throttled requests, summary: %s", m.account.Throttled, text)
		}
		m.poll(overdue.Every)
	})
}

func TestIncompleteCheckStillReportsFailure(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		m := w.monitor(accounttest.New(), overdue.NewJob(weekly, 0, false))
		w.o.History, _ = history.New(w.client, history.Config{Table: "missing", PartitionKey: "pk", SortKey: "sk"})
		m.run(weekly, time.Now(), errors.New("disk full"))
		if err := m.send(m.input); err == nil || len(m.account.Messages) != 1 {
			w.Errorf("error %v, messages %v", err, m.account.Messages)
		}
	})
}

func TestFirstTriggerIsNotADisappearance(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a := accounttest.New()
		a.Adopted("report")
		m := w.monitor(a)
		m.poll(0)
		a.Rule("daily", "rate(1 day)", "report", "")
		m.poll(overdue.Every)
		delete(a.Rules, "daily")
		m.poll(overdue.Every)
		m.poll(overdue.Every, "report is disabled")
	})
}

func TestConcurrentPollsSendOneAlert(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{0, 500 * time.Millisecond, 1500 * time.Millisecond} {
		inWorld(t, func(w *world) {
			a, spec := hourlyReport()
			m := w.monitor(a, overdue.JobEntry{Name: spec.Name, Schedule: "rate(1 hour)", Takes: 60})
			m.run(spec, time.Now(), errors.New("disk full"))
			a.Latency = time.Second
			var polls sync.WaitGroup
			for i := range 4 {
				polls.Go(func() {
					time.Sleep(time.Duration(i) * offset)
					if err := w.o.Handle(w.Context(), []byte(m.input)); err != nil {
						w.Error(err)
					}
				})
			}
			if polls.Wait(); len(a.Messages) != 1 {
				w.Errorf("polls %s apart sent %d messages", offset, len(a.Messages))
			}
		})
	}
}

func TestStalePollDoesNotRepeatAlert(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		j := overdue.NewJob(weekly, 0, false)
		m := w.monitor(accounttest.New(), j)
		m.run(weekly, time.Now(), errors.New("disk full"))
		stale, err := w.o.startCheck(w.Context(), overdue.Input{Jobs: []overdue.JobEntry{j}})
		stale.full, stale.known = true, map[string]alert.Record{}
		stale.polled = []polledJob{w.o.checkJob(w.Context(), stale, stale.Jobs[0])}
		m.poll(0, "weekly is failing")
		if _, reportErr := w.o.Alerts.report(w.Context(), w.o, stale); err != nil || reportErr != nil || len(m.account.Messages) != 1 {
			w.Errorf("%d messages, errors %v, %v", len(m.account.Messages), err, reportErr)
		}
	})
}

func TestLongestJobNameAlertsOnce(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		spec := weekly
		spec.Name = strings.Repeat("n", 2043)
		m := w.monitor(accounttest.New(), overdue.NewJob(spec, 0, false))
		m.run(spec, time.Now(), errors.New("disk full"))
		if err := errors.Join(m.send(m.input), m.send(m.input)); err != nil || len(m.account.Messages) != 1 {
			w.Errorf("%d messages, error %v", len(m.account.Messages), err)
		}
	})
}

func TestTriggerThatBypassesLockIsNamed(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a := accounttest.New()
		a.Adopted("tenants", `SOLOTICK_INPUTS=["north", "`+accounttest.Secret+`"]`)
		a.Rule("North", "cron(0 2 * * ? *)", "tenants", `"north"`)
		a.Rule("South", "cron(0 2 * * ? *)", "tenants", `"`+accounttest.Secret+`"`)
		m := w.monitor(a)
		m.poll(0)
		a.Adopted("tenants")
		m.poll(overdue.Every, "tenants#rule/North bypasses the lock", "tenants#rule/South bypasses the lock")
		if text := a.Messages[0].Text; !strings.Contains(text, " scan tenants\n") {
			w.Error(text)
		}
		m.poll(overdue.Every)
	})
}

func TestUnreadScheduleIsNotADisappearance(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		a := accounttest.New()
		a.Adopted("report")
		a.Schedule("nightly", "cron(0 2 * * ? *)", "report", events.ScheduleInput)["CreationDate"] = 1e9 // discovery reads the oldest schedules first
		m := w.monitor(a)
		m.poll(0)
		for i := range 520 {
			a.Schedule(fmt.Sprint("a-reminder-", i), "at(2030-01-01T00:00:00)", "report", "")
		}
		if m.poll(3*time.Hour, "report is overdue"); !strings.Contains(w.log.String(), "not all schedules read") {
			w.Errorf("log %q", &w.log)
		}
	})
}
