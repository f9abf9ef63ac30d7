package main

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestCloseSkipsChangedOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 3, dueAfter+time.Minute)
		w.beforeClose = func(id string) {
			if id == "due-1" {
				w.set("due-1", "confirmed")
			}
		}
		res, err := w.run()
		if err != nil || res.Outcome != singleton.Completed {
			t.Fatalf("%+v, %v", res, err)
		}
		w.wantLog("counts.closed=2 counts.skipped=1")
		if got := w.closes("due-1"); got != nil {
			t.Errorf("the confirmed order was closed by %v", got)
		}
	})
}

func TestCloseAfterTakeoverIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 3, dueAfter+time.Minute)
		w.beforeClose = func(id string) {
			if id == "due-1" { // another run takes over
				w.takeOver()
			}
		}
		res, err := w.run()
		if !errors.Is(err, lockkit.ErrLeaseLost) || w.closes("due-1") != nil || w.closes("due-2") != nil {
			t.Errorf("%+v, %v; due-1 closed by %v, due-2 by %v", res, err, w.closes("due-1"), w.closes("due-2"))
		}
		w.wantLog(`msg="stale write rejected" order=due-1`)
		w.wantLog("counts.closed=1 counts.skipped=0")
	})
}

// A write without a response may have been applied, so it must not be logged as rejected.
func TestUnknownOutcomeIsNotLoggedAsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 1, dueAfter+time.Minute)
		w.beforeClose = func(string) { w.db.Inject(locktest.Fault{Kind: locktest.FaultDropAnswer, Count: -1}) }
		res, err := w.run()
		if !errors.Is(err, lockkit.ErrLeaseLost) || len(w.closes("due-0")) != 1 {
			t.Errorf("%+v, %v, closed by %v", res, err, w.closes("due-0"))
		}
		w.wantLog(`level=WARN msg="write outcome unknown" order=due-0`)
		if strings.Contains(w.log.String(), "rejected") {
			t.Errorf("the log reports a rejected write:\n%s", w.log)
		}
	})
}

func TestCloseRetriesConflictsUntilDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 1, dueAfter+time.Minute)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultConflict, Count: 20})
		if res, err := w.run(); err != nil || len(w.closes("due-0")) != 1 {
			t.Fatalf("%+v, %v, closed by %v", res, err, w.closes("due-0"))
		}
		w.place("next", 1, dueAfter+time.Minute)
		time.Sleep(time.Minute)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultConflict, Count: -1})
		res, err := w.run()
		if res.Outcome != singleton.OutOfTime || lockkit.WhyCancelled(err, 0) != lockkit.CancelledByConflict || w.closes("next-0") != nil || !strings.Contains(err.Error(), "next-0") {
			t.Errorf("%+v, %v, closed by %v", res, err, w.closes("next-0"))
		}
	})
}

func TestLostResponseClosesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 1, dueAfter+time.Minute)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer})
		if res, err := w.run(); err != nil || len(w.closes("due-0")) != 1 {
			t.Errorf("%+v, %v, closed by %v", res, err, w.closes("due-0"))
		}
		w.wantLog("counts.closed=1 counts.skipped=0")
	})
}

// Another client confirms the order between a failed attempt and its retry.
func TestRetrySkipsChangedOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 2, dueAfter+time.Minute)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultFailBefore, Match: func(locktest.FaultRequest) bool {
			time.AfterFunc(time.Millisecond, func() { w.set("due-0", "confirmed") })
			return true
		}})
		if res, err := w.run(); err != nil || res.Outcome != singleton.Completed {
			t.Errorf("%+v, %v", res, err)
		}
		w.wantLog("counts.closed=1 counts.skipped=1")
	})
}

func TestUnknownOutcomeIsNotCountedAsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.place("due", 1, dueAfter+time.Minute)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultDropAnswer, Count: -1})
		res, err := w.run()
		if res.Outcome != singleton.OutOfTime || !errors.Is(err, lockkit.ErrUnknownOutcome) || len(w.closes("due-0")) != 1 {
			t.Errorf("%+v, %v, closed by %v", res, err, w.closes("due-0"))
		}
		w.wantLog("counts.closed=0 counts.skipped=0")
	})
}
