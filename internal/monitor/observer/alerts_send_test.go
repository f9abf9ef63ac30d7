package observer_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// maintenance is an installation whose hourly rules were disabled from 02:10 to 05:20, so that each job has lost
// three ticks. No check has found the rules enabled yet.
type maintenance struct {
	*simulation.Installation
	jobs []*simulation.Function

	mu    sync.Mutex
	paged map[string]time.Time // when the bus received each job's latest trigger event
}

// afterMaintenance runs a test with that many disabled jobs, and with the daily job "urgent", which stays enabled.
// It then checks the rate of all messages, and that no unsent recovery has reopened an incident.
func afterMaintenance(t *testing.T, jobs int, test func(*maintenance)) {
	t.Helper()
	simulation.Run(t, simulation.Options{Manual: true}, func(s *simulation.Installation) {
		m := &maintenance{Installation: s}
		for i := range jobs {
			m.jobs = append(m.jobs, s.Deploy(&simulation.Function{Name: fmt.Sprintf("job%03d", i), Schedule: hourlyCron}))
		}
		m.jobs[jobs-1].Spec = `{"finishWithin": "50m", "catchUp": "1h"}` // the last job is long
		s.Deploy(m.jobs[jobs-1])
		s.Deploy(&simulation.Function{Name: "urgent", Schedule: "cron(0 23 * * ? *)"})
		s.Must(s.Check())

		s.Until(night)
		for _, f := range m.jobs {
			s.Fire(f.Name, night)
		}
		s.Until(night.Add(10 * minute))
		for _, f := range m.jobs {
			s.Disable(f.Name)
		}
		s.Must(s.Check())
		s.WantMessages(fmt.Sprintf("%d jobs changed: %[1]d disabled", jobs))

		s.Until(night.Add(3*hour + 20*minute))
		for _, f := range m.jobs {
			s.Enable(f.Name)
		}
		enabled := time.Now()
		m.recordPages()
		s.Account.Latency = 20 * time.Millisecond

		test(m)
		s.Settle()
		m.wantPaced()
		for _, e := range s.Alerts() {
			if e.Action == alert.Trigger && e.State == "disabled" && !e.At.Before(enabled) {
				s.Errorf("%s paged as disabled at %s", e.Job, e.At)
			}
		}
	})
}

func (m *maintenance) recordPages() {
	m.paged = map[string]time.Time{}
	deliver := m.Account.Cloud.Rule
	m.Account.Cloud.Rule = func(event []byte) {
		var e struct{ Detail alert.Event }
		if json.Unmarshal(event, &e) == nil && e.Detail.Action == alert.Trigger {
			m.mu.Lock()
			m.paged[e.Detail.Job] = time.Now()
			m.mu.Unlock()
		}
		deliver(event)
	}
}

// wantPaced checks that no second has more than five messages, which is half of SNS's limit.
func (m *maintenance) wantPaced() {
	m.Helper()
	messages := m.Messages()
	for i := 5; i < len(messages); i++ {
		if span := messages[i].At.Sub(messages[i-5].At); span < 999*time.Millisecond { // turns are stored in milliseconds
			m.Fatalf("messages %d to %d of %d were sent within %s", i-4, i+1, len(messages), span)
		}
	}
}

// outageCommand matches the command that runs the first lost tick, or the long job's command for its dropped work.
var outageCommand = regexp.MustCompile(`(?m)(?:^solotick .*run|runs the dropped work:\nsolotick .*why) (job\d+)(?: .*2000-01-03T03:00|$)`)

// commands counts the messages with the commands for each job's outage.
func (m *maintenance) commands() map[string]int {
	counts := map[string]int{}
	for _, message := range m.Messages() {
		if match := outageCommand.FindStringSubmatch(message.Text); match != nil {
			counts[match[1]]++
		}
	}
	return counts
}

// wantCommandsOnce checks that each job has got its commands once, even after another check.
func (m *maintenance) wantCommandsOnce() {
	m.Helper()
	m.Must(m.Check())
	counts := m.commands()
	for _, f := range m.jobs {
		if counts[f.Name] != 1 {
			m.Errorf("%s got its commands %d times", f.Name, counts[f.Name])
		}
	}
}

// page returns the times of the message and the trigger event that report a failing job.
func (m *maintenance) page(job string) (message, event time.Time) {
	m.Helper()
	messages := m.Messages()
	i := slices.IndexFunc(messages, func(s simulation.Message) bool { return s.Subject == "solotick: "+job+" is failing" })
	m.mu.Lock()
	defer m.mu.Unlock()
	if i < 0 || m.paged[job].IsZero() {
		m.Fatalf("%s: got the message at index %d and the event at %s, want both", job, i, m.paged[job])
	}
	return messages[i].At, m.paged[job]
}

// breakJob deploys invalid settings, for which the next full check pages.
func (m *maintenance) breakJob(name string) {
	m.Deploy(&simulation.Function{Name: name, Spec: `{"lease": "soon"}`})
}

// limitChecks gives each later invocation of the observer a timeout.
func (m *maintenance) limitChecks(timeout time.Duration) {
	m.Edit(func() {
		m.OtherObserver = func(ctx context.Context, event []byte) error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return m.Observer.Handle(ctx, event)
		}
	})
}

func (m *maintenance) startCheck() {
	m.Go(func() {
		if err := m.Check(); err != nil {
			m.Error(err)
		}
	})
}

func (m *maintenance) awaitMessages(n int) {
	for limit := time.Now().Add(minute); len(m.Messages()) < n && time.Now().Before(limit); {
		time.Sleep(10 * time.Millisecond)
	}
}

func TestPagesGoBeforeCommandsOfEnabledRules(t *testing.T) {
	t.Parallel()
	for _, jobs := range []int{12, 300} {
		t.Run(fmt.Sprint(jobs), func(t *testing.T) {
			if jobs > 12 {
				slow.SkipIfShort(t)
				slow.SkipIfRace(t)
			}
			afterMaintenance(t, jobs, func(m *maintenance) {
				failing := []string{"urgent", m.jobs[jobs-2].Name} // the second job's page also has commands
				for _, name := range failing {
					m.breakJob(name)
				}
				began := time.Now()
				m.Must(m.Check())

				messages := m.Messages()
				m.Logf("%d messages in %s", len(messages), time.Since(began))
				if len(messages) != jobs+1 {
					m.Fatalf("got %d messages from one check, want %d", len(messages), jobs+1)
				}
				firstOther := messages[len(failing)].At
				for _, name := range failing {
					message, event := m.page(name)
					m.Logf("%s: message after %s, event after %s", name, message.Sub(began), event.Sub(began))
					if !message.Before(firstOther) || event.After(firstOther) {
						m.Errorf("%s: the message at %s or the event at %s waited for the message at %s", name, message, event, firstOther)
					}
				}
				m.wantCommandsOnce()
			})
		})
	}
}

func TestManyPagesArePacedAfterTheirEvents(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 12, func(m *maintenance) {
		failing := m.jobs[:11] // invalid settings would hide that the long job has dropped work
		for _, f := range failing {
			m.breakJob(f.Name)
		}
		m.Must(m.Check())

		firstPaced := m.Messages()[5].At
		for _, f := range failing {
			if _, event := m.page(f.Name); event.After(firstPaced) {
				m.Errorf("%s: the event at %s waited for the message at %s", f.Name, event, firstPaced)
			}
		}
		m.wantCommandsOnce()
	})
}

func TestPageOfLaterCheckInterruptsPacedMessages(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, latency := range []time.Duration{20 * time.Millisecond, 2 * second} {
		afterMaintenance(t, 30, func(m *maintenance) {
			m.Account.Latency = latency
			m.startCheck()
			m.awaitMessages(1)
			m.breakJob("urgent")
			m.Must(m.Check())
			m.Settle()

			// The event shows when the later check had found the problem.
			if message, event := m.page("urgent"); message.Sub(event) > 2*(second+latency) {
				m.Errorf("latency %s: the message came %s after the event", latency, message.Sub(event))
			}
			m.wantCommandsOnce()
		})
	}
}

func TestConcurrentChecksShareMessageRate(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	afterMaintenance(t, 20, func(m *maintenance) {
		for range 4 {
			m.startCheck()
			time.Sleep(330 * time.Millisecond)
		}
		m.Settle()
		m.wantCommandsOnce()
	})
}

func TestCheckLeavesMessagesForNextCheckBeforeItsTimeout(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 25, func(m *maintenance) {
		m.limitChecks(8 * second) // as after timeouts of services that a VPC cannot reach
		m.TakeObserverLog()
		m.Must(m.Check())
		if sent := len(m.commands()); sent == 0 || sent == len(m.jobs) {
			m.Fatalf("got %d of %d messages, want some", sent, len(m.jobs))
		}
		if log := m.ObserverLog(); !strings.Contains(log, "jobs looked after") || !strings.Contains(log, "alerts left for the next check") {
			m.Errorf("the log lacks the summary or the warning:\n%s", log)
		}

		m.limitChecks(5 * minute)
		m.Pass(10 * minute)
		m.wantCommandsOnce()

		resolves := slices.DeleteFunc(m.Alerts(), func(e alert.Event) bool { return e.Action != alert.Resolve })
		if len(resolves) != len(m.jobs) {
			m.Errorf("got %d resolve events, want %d", len(resolves), len(m.jobs))
		}
	})
}

// The check of unfinished ticks can report a long job's next change before a full check sends its commands.
func TestLongJobKeepsCommandsThatWereLeftForNextCheck(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	afterMaintenance(t, 25, func(m *maintenance) {
		long := m.jobs[len(m.jobs)-1]
		m.Until(night.Add(4*hour - minute))
		m.limitChecks(6 * second)
		m.Must(m.Check())
		if m.commands()[long.Name] > 0 {
			m.Fatal("the first check has sent the long job's commands")
		}

		m.limitChecks(5 * minute)
		m.Until(night.Add(4 * hour))
		m.Edit(func() { long.Fails = true })
		m.Fire(long.Name, time.Now())
		for range 9 {
			m.Pass(minute)
			m.CheckUnfinished()
		}
		if m.commands()[long.Name] != 1 {
			m.Errorf("the checks of unfinished ticks did not send the commands: %v", m.Messages())
		}
		m.wantCommandsOnce()
	})
}

func TestCrashDuringPacedMessagesRepeatsOnlyOne(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 12, func(m *maintenance) {
		ctx, crash := context.WithCancel(m.Context())
		defer crash()
		record := m.Account.OnPublish
		m.Account.OnPublish = func(message accounttest.Message) {
			record(message)
			if len(m.Messages()) == 7 {
				crash()
			}
		}
		if err := m.Observer.Handle(ctx, []byte(`{"overdue":[]}`)); err == nil {
			m.Fatal("the check did not crash")
		}

		m.RestartObserver()
		m.Must(m.Check()) // the crashed check still has the turn
		if jobs, messages := len(m.commands()), len(m.Messages()); jobs != 12 || messages != 13 {
			m.Errorf("got the commands of %d jobs in %d messages, want 12 jobs and 13 messages", jobs, messages)
		}
	})
}

func TestFailedPacedMessageFailsCheck(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 12, func(m *maintenance) {
		m.Account.Fail("Publish", "AuthorizationError")
		m.TakeObserverLog()
		if err := m.Check(); err == nil || strings.Contains(m.ObserverLog(), "jobs looked after") {
			m.Errorf("got the error %v, want an error and no summary:\n%s", err, m.ObserverLog())
		}

		m.Account.Fail("Publish", "")
		m.wantCommandsOnce()
	})
}

type publisherFunc func(context.Context, []alert.Record) error

func (f publisherFunc) Publish(ctx context.Context, batch []alert.Record) error { return f(ctx, batch) }

func TestRejectedMessagesDoNotBlockOthers(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 12, func(m *maintenance) {
		rejected := errors.New("rejected")
		working := m.Observer.Alerts
		failing := *working
		failing.Publisher = publisherFunc(func(ctx context.Context, batch []alert.Record) error {
			if batch[0].Name() < m.jobs[alert.MessagesPerTurn].Name { // the whole first turn
				return rejected
			}
			return working.Publisher.Publish(ctx, batch)
		})

		m.Observer.Alerts = &failing
		if err := m.Check(); !errors.Is(err, rejected) {
			m.Errorf("got the error %v, want %v", err, rejected)
		}
		if got, want := len(m.commands()), len(m.jobs)-alert.MessagesPerTurn; got != want {
			m.Errorf("got the commands of %d jobs, want %d", got, want)
		}

		m.Observer.Alerts = working
		m.wantCommandsOnce()
	})
}

func TestTestAlertsShareMessageRate(t *testing.T) {
	t.Parallel()
	afterMaintenance(t, 12, func(m *maintenance) {
		request, err := json.Marshal(installation.TestAlert{Test: &installation.TestedJob{}})
		m.Must(err)
		m.startCheck()
		for range 12 {
			m.Go(func() {
				if err := m.Observer.Handle(m.Context(), request); err != nil {
					m.Error(err)
				}
			})
		}
		m.Settle()

		if got := len(m.Messages()); got != 24 {
			m.Errorf("got %d messages, want 24", got)
		}
	})
}
