package acceptance

// An unfinished partitioned tick rejects every rerun. These tests check that such a rejection changes nothing.

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/toolkit/webui"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	firstMailing = "2000-01-03T02:00:07Z"
	retryMailing = "run mailing --skipped --yes --tick " + firstMailing
	forceMailing = "run mailing --force --yes --tick " + firstMailing
)

var errInvalidAddress = singleton.Skip(errors.New("invalid address"))

// mailing is a partitioned job that sends the letters "a" to "d" every other day. The next completion therefore
// removes a tick's skipped items from the lock item, and only the history keeps them.
type mailing struct {
	*simulation.Installation
	function *simulation.Function

	faults map[string]error // by letter
	sent   map[string]int   // the letters of the first tick, however many idempotency keys they have
}

// withMailing runs a test after the first tick, which has skipped the letters "b" and "d".
func withMailing(t *testing.T, test func(*mailing)) {
	t.Helper()
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	t.Parallel()

	simulate(t, func(s *simulation.Installation) {
		m := &mailing{Installation: s, sent: map[string]int{}}
		m.function = s.Deploy(&simulation.Function{
			Name: "mailing", Runtime: simulation.GoStart, Schedule: "cron(0 2 1/2 * ? *)", Spec: `{"finishWithin":"1h","partitions":2}`, Work: m.work,
		})

		m.setFaults(map[string]error{"b": errInvalidAddress, "d": errInvalidAddress})
		s.PassTicks(m.function, 1)
		m.setFaults(nil)
		test(m)
	})
}

func (m *mailing) setFaults(faults map[string]error) { m.Edit(func() { m.faults = faults }) }

func (m *mailing) work(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		Key: func(letter string) string { return letter },
		List: func(_ context.Context, after string) ([]string, bool, error) {
			return slices.DeleteFunc([]string{"a", "b", "c", "d"}, func(letter string) bool { return letter <= after }), false, nil
		},
		Handle: func(_ context.Context, letter, _ string) (err error) {
			m.Edit(func() {
				err = m.faults[letter]
				if err == nil && run.Tick.Format(time.RFC3339) == firstMailing {
					m.sent[letter]++
				}
			})
			return err
		},
		Shared: true,
	})
}

// duringUnfinishedTick lets the next tick fail, calls an action, and then completes that tick.
func (m *mailing) duringUnfinishedTick(action func()) {
	m.Helper()
	m.setFaults(map[string]error{"a": simulation.ErrDown})
	m.PassTicks(m.function, 1)
	action()

	m.setFaults(nil)
	m.Want(exitOK, "resume mailing")
	m.Pass(5 * time.Minute)
}

// reject runs a command during an unfinished tick.
func (m *mailing) reject(command string) {
	m.Helper()
	m.duringUnfinishedTick(func() { m.Want(exitFailed, command, singleton.ErrTickOpen.Error()) })
}

func (m *mailing) wantEachLetterOnce() {
	m.Helper()
	m.Want(exitFailed, retryMailing, "no skipped items")
	if want := map[string]int{"a": 1, "b": 1, "c": 1, "d": 1}; !maps.Equal(m.sent, want) {
		m.Errorf("got the letters %v, want %v", m.sent, want)
	}
}

// TestAdviceProperties/22 found this.
func TestRejectedRerunKeepsSkippedItems(t *testing.T) {
	for name, command := range map[string]string{"retry": retryMailing, "whole tick": forceMailing} {
		t.Run(name, func(t *testing.T) {
			withMailing(t, func(m *mailing) {
				m.reject(command)

				m.Want(exitOK, retryMailing)
				m.wantEachLetterOnce()
			})
		})
	}
}

func TestRejectedRerunRestoresNoHandledItem(t *testing.T) {
	t.Run("all handled", func(t *testing.T) {
		withMailing(t, func(m *mailing) {
			m.Want(exitOK, retryMailing)

			m.reject(forceMailing)
			m.wantEachLetterOnce()
		})
	})

	t.Run("all handled without an event", func(t *testing.T) {
		withMailing(t, func(m *mailing) {
			m.Edit(func() { m.Copies = simulation.LoseEvents })
			m.Want(exitOK, retryMailing)
			m.Pass(time.Minute)
			m.Edit(func() { m.Copies = nil })

			m.reject(forceMailing)
			m.wantEachLetterOnce()
		})
	})

	for name, fault := range map[string]error{"one skipped again": errInvalidAddress, "one failed": simulation.ErrDown, "one crashed": simulation.ErrKilled} {
		t.Run(name, func(t *testing.T) {
			withMailing(t, func(m *mailing) {
				m.setFaults(map[string]error{"d": fault})
				m.Want(exitFailed, retryMailing)

				m.reject(retryMailing)
				m.Want(exitOK, retryMailing)
				m.wantEachLetterOnce()
			})
		})
	}
}

func TestRejectedRerunIsNotReportedAsFailure(t *testing.T) {
	withMailing(t, func(m *mailing) {
		m.duringUnfinishedTick(func() {
			m.Want(exitFailed, forceMailing)
			m.Pass(time.Minute)

			why := m.Want(exitFailed, "why mailing", simulation.ErrDown.Error())
			if strings.Contains(why.Stdout, singleton.ErrTickOpen.Error()) {
				m.Errorf("why reports the rejection:\n%s", why)
			}
		})

		if why := m.Want(exitOK, "why mailing --at "+firstMailing); strings.Contains(why.Stdout, "ran it manually") {
			m.Errorf("why reports a rerun that never started:\n%s", why)
		}

		ticks := wantUIAgrees(m.Installation).Jobs[0].Ticks
		if slices.ContainsFunc(ticks, func(tick webui.Tick) bool { return tick.Badge.Kind == "failed" }) {
			m.Errorf("the web UI shows a completed tick as failed: %+v", ticks)
		}
	})
}

// why lists the items of the last completed run, but the retry cannot tell which of them a crashed retry has handled.
func TestRetryAfterCrashedRetryNamesKeys(t *testing.T) {
	withMailing(t, func(m *mailing) {
		m.Edit(func() {
			m.function.Work = func(context.Context, *singleton.Run) error {
				time.Sleep(time.Second) // its start reaches the history
				return simulation.ErrKilled
			}
		})
		m.Want(exitFailed, retryMailing)
		m.Edit(func() { m.function.Work = m.work })
		m.PassTicks(m.function, 1)
		m.Want(exitOK, "why mailing --at "+firstMailing, "--skipped")

		out := m.Want(exitFailed, retryMailing, `"b"`, `"d"`, `"item skipped"`)
		if strings.Contains(out.String(), "why mailing") {
			m.Errorf("the retry points back to why:\n%s", out)
		}
		if want := map[string]int{"a": 1, "c": 1}; !maps.Equal(m.sent, want) {
			m.Errorf("got the letters %v, want %v", m.sent, want)
		}
	})
}

func TestRetryWorksAfterEventsOfEarlierRetryAreLost(t *testing.T) {
	withMailing(t, func(m *mailing) {
		m.setFaults(map[string]error{"b": errInvalidAddress, "d": errInvalidAddress})
		m.Edit(func() { m.Copies = simulation.LoseEvents })
		m.Want(exitFailed, retryMailing)
		m.Pass(time.Minute)
		m.Edit(func() { m.Copies = nil })
		m.setFaults(nil)
		m.PassTicks(m.function, 1)

		m.Want(exitOK, retryMailing)
		if want := map[string]int{"a": 1, "b": 1, "c": 1, "d": 1}; !maps.Equal(m.sent, want) {
			m.Errorf("got the letters %v, want %v", m.sent, want)
		}
	})
}
