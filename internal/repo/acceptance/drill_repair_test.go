package acceptance

// This file follows docs/repairs.md#repair-a-lock.

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
)

var repairDrills = []drillPlan{
	repairPlan("repair", "fence", 0),
	repairPlan("repair-tick", "tick", 0),
	repairPlan("repair-early-tick", "tick", -30*simulation.Day),
	repairPlan("repair-future-tick", "fence", 365*simulation.Day),
	repairPlan("repair-without-pause", "_type", -30*simulation.Day),
	{name: "repair-after-crash", kinds: adoptedKinds, mayPage: true, steps: func(d *drill) {
		last := d.tickOf(d.data.lastDone())
		d.warned = append(d.warned, d.crash())
		d.repair(d.lock(), "fence", last, 0)
	}},
	{name: "repair-partition", kinds: "partitioned", mayPage: true, steps: func(d *drill) {
		d.repair(d.lock()+"#p01", "fence", time.Time{}, 0)
	}},
}

func repairPlan(name, damaged string, typo time.Duration) drillPlan {
	return drillPlan{name: name, kinds: adoptedKinds + stackKinds, mayPage: true, keepsPause: true, steps: func(d *drill) {
		d.repair(d.lock(), damaged, d.tickOf(d.data.lastDone()), typo)
	}}
}

// repair damages an attribute of a lock, and repairs the lock. The operator's first LAST is wrong by typo.
func (d *drill) repair(lock, damaged string, last time.Time, typo time.Duration) {
	d.repairUntilResumed(lock, damaged, last, typo)
	d.followWhy()
	d.passTick()
	d.followWhy()
}

func (d *drill) repairUntilResumed(lock, damaged string, last time.Time, typo time.Duration) {
	done := d.status().Done.Truncate(time.Minute)
	item := lockItem(d.Installation, lock)
	item[damaged] = attribute.String("x")
	d.Must(d.DB.Put("solotick", item))
	d.wait()

	s := readSection(d.T, "repairs.md", "Repair a lock")
	paused := d.preventRuns(s.next("pause", d.names()))
	d.resetLock(lock, last.Add(typo))
	d.Pass(2 * d.step) // the observer sees any wrong tick

	check := s.next("status", d.names())
	if typo != 0 && !d.readStatus(check).Done.Equal(last) {
		d.resetLock(lock, last)
	}
	d.wantStatus(d.readStatus(check), done, paused || d.wasPaused)

	d.Function("report").Crashes = false
	d.try(s.next("resume", d.names()), "no pause matches")
	d.checkEarlierPause()
	if d.wasPaused {
		d.do("resume report --reason earlier")
	}
}

// preventRuns pauses the job, or else sets its reserved concurrency to 0. It reports whether it added a pause.
func (d *drill) preventRuns(pause string) bool {
	if d.omits == "pause" {
		return false
	}

	out := d.Shell(pause)
	rejectsItem := strings.Contains(out.Stderr, repairLink)
	d.Function("report").Crashes = rejectsItem && d.omits != "concurrency"
	d.wait()
	return out.Code == exitOK
}

// The observer does not start a tick that was due before a resume, so the repair's last step must recover it.
func TestDrillRepairDoesNotDelayMonthlyTick(t *testing.T) {
	slow.SkipIfShort(t)
	forKinds(t, adoptedKinds+stackKinds, simulation.Monthly, func(d *drill) {
		last := d.tickOf(simulation.Night.AddDate(0, -1, 0))
		d.putItems([]lockkit.Item{resetItem(simulation.LockKey(d.lock()), last)})
		d.Until(nightMinute(-2))
		d.step = 20 * time.Minute

		d.repairUntilResumed(d.lock(), "fence", last, 0)
		d.followWhy()
		d.checkData()
		d.reportProblems()
	})
}
