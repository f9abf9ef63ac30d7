package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// forPausedKinds runs a test after the job billing has been paused. Its handler never asks for its interval.
func forPausedKinds(t *testing.T, pauseFlags string, test func(*mover)) {
	t.Helper()
	cleanUp := func(*mover, context.Context, *singleton.Run) error { return nil }
	for name, kind := range map[string]movedKind{
		"plain function": {runtime: simulation.Layer, spec: "{}", work: cleanUp},
		"long job":       {runtime: simulation.GoStack, spec: longMoved, work: cleanUp},
	} {
		t.Run(name, func(t *testing.T) {
			withMover(t, kind, func(m *mover) {
				m.deploy("billing")
				m.ticks(2)
				m.Want(exitOK, "pause billing --reason audit"+pauseFlags)
				test(m)
			})
		})
	}
}

func TestRenamedJobPagesOnceForLostPause(t *testing.T) {
	for _, verb := range []string{"pause", "resume"} {
		t.Run(verb, func(t *testing.T) {
			forPausedKinds(t, "", func(m *mover) {
				m.rename("invoices")
				m.Pass(20 * time.Minute)
				m.WantMessages("billing disappeared")

				m.ticks(3)
				page := m.WantMessages("invoices runs without its pause")
				wantPresent(m.Installation, page, "audit")
				command := m.commandIn(page, verb+" invoices")
				m.Want(exitFailed, "status invoices --check", "audit")
				wantPresent(m.Installation, m.Shell("why invoices").Stdout, command)

				m.Want(exitOK, command)
				m.ticks(2)
				m.WantMessages("invoices had its incident closed")
				m.Want(exitOK, "status invoices --check")
				wantPages(m.Installation, 1)
				if open := m.OpenIncidents(); len(open) > 0 {
					m.Errorf("open incidents: %v", open)
				}
			})
		})
	}
}

func TestLostPausePagesIfNewJobRanBeforeOldJobWasDeleted(t *testing.T) {
	forPausedKinds(t, "", func(m *mover) {
		old := m.job
		m.deploy("invoices")
		m.ticks(1)

		m.job = old
		m.remove()
		m.Pass(25 * time.Minute)

		m.WantMessages("billing disappeared", "invoices runs without its pause")
	})
}

func TestLostPauseDoesNotPageAfterOperatorsDecision(t *testing.T) {
	for name, commands := range map[string]func(oldLock string) []string{
		"copied":  func(old string) []string { return []string{"progress invoices --reason rename --start-from " + old} },
		"paused":  func(string) []string { return []string{"pause invoices --reason audit"} },
		"resumed": func(string) []string { return []string{"pause invoices --reason audit", "resume invoices"} },
	} {
		for when, delay := range map[string]time.Duration{"before the check": 0, "after the check": 20 * time.Minute} {
			t.Run(name+" "+when, func(t *testing.T) {
				forPausedKinds(t, "", func(m *mover) {
					old := m.lock().Job
					m.rename("invoices")
					m.Pass(delay)
					for _, command := range commands(old) {
						m.Want(exitOK, command)
					}

					m.ticks(2)
					m.WantMessages("billing disappeared")
				})
			})
		}
	}
}

func TestLostPauseDoesNotPageAfterCopyThroughTable(t *testing.T) {
	forPausedKinds(t, "", func(m *mover) {
		old := m.lock().Job
		m.rename("invoices")
		m.Pass(20 * time.Minute)

		m.Want(exitOK, "--table solotick progress "+m.lock().Job+" --reason rename --start-from "+old)

		m.ticks(2)
		m.WantMessages("billing disappeared")
	})
}

func TestExpiredPauseIsNotLost(t *testing.T) {
	forPausedKinds(t, " --for 30m", func(m *mover) {
		m.rename("invoices")
		m.ticks(2)

		wantPages(m.Installation, 0)
	})
}
