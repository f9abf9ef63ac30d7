package acceptance

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

var allDrills = flag.Bool("all-drills", false, "run each drill for every kind of job and pace, and use the AWS CLI and jq")

// A drillPlan follows a procedure of the manual, for some kinds of job.
type drillPlan struct {
	name, kinds string
	before      func(*drill) // precedes the first deployment
	steps       func(*drill)
	mayPage     bool   // the manual announces a page, or the job really fails
	wantPage    string // text that the drill's only page must contain
	keepsPause  bool   // the drill also runs for a job that is already paused
}

// A drillPace says when the operator starts, and how long each step takes.
type drillPace struct {
	name, schedule string
	start, step    time.Duration // start is relative to the first night
	wasPaused      bool
}

var drillPaces = []drillPace{
	{name: "frequent", schedule: simulation.FiveMinutes, start: 21 * time.Minute, step: 7 * time.Minute},
	{name: "nightly", schedule: simulation.Nightly, start: simulation.Day - 11*time.Minute, step: 7 * time.Minute},
	{name: "paused", schedule: simulation.Hourly, start: 109 * time.Minute, step: 7 * time.Minute, wasPaused: true},
	{name: "nightly-slow", schedule: simulation.Nightly, start: simulation.Day - 29*time.Minute, step: 18 * time.Minute},
}

const (
	plainKinds   = "plain wrap "
	catchUpKinds = "go long partitioned "
	adoptedKinds = plainKinds + catchUpKinds
	stackKinds   = "stack stack-long "
)

var drillKinds = map[string]simulation.Function{
	"plain":       {},
	"wrap":        {Runtime: simulation.GoWrap, Scheduler: true},
	"go":          {Runtime: simulation.GoStart},
	"long":        {Spec: longSpec},
	"partitioned": {Spec: `{"finishWithin":"1h","partitions":2}`, Scheduler: true},
	"stack":       {Runtime: simulation.GoStart},
	"stack-long":  {Runtime: simulation.GoStart, Spec: longSpec},
}

// sampleDrills are the cases that run without -all-drills.
const sampleDrills = `
	rename-function/go/frequent rename-function/plain/paused rename-function/stack-long/nightly replace-trigger/long/paused
	alias-and-back/partitioned/nightly rename-undone-and-repeated/long/nightly
	wrap-to-start/wrap/frequent after/go/nightly adopt-to-catch-up/long/frequent remove-own-table/go/nightly
	bypass/go/frequent bypass/plain/nightly bypass/stack/paused bypass-in-outage/long/nightly bypass-in-outage/stack-long/nightly
	to-long-after-miss/plain/nightly to-plain-in-mid-tick/long/nightly function-to-named/plain/frequent adopted-to-named/plain/paused
	stack/stack/frequent region/plain/frequent region/long/paused
	redeploy/stack/paused redeploy-in-mid-tick/stack-long/frequent redeploy-and-start-late/stack/frequent
	reset-between-ticks/go/frequent repair-tick/go/nightly repair/long/paused repair-after-crash/go/nightly raise-token-after-crash/partitioned/nightly
	repair-early-tick/go/frequent repair-early-tick/plain/frequent repair-future-tick/stack/frequent repair-without-pause/long/frequent
	rename-from-wrong-job/go/frequent
	restore/go/frequent restore/plain/nightly restore-held-lock/long/nightly restore-empty/wrap/paused
	pause/plain/frequent skip/go/nightly backfill/plain/frequent uninstall-downstream/long/nightly uninstall-catch-up/go/nightly
	run-now/stack-long/frequent remove/go/nightly`

// TestDrills follows the manual's procedures while ticks fall due, and then checks the user's data, the pager
// and the reports. To run every case, use make test-drills.
//
// Deployments are instantaneous, and two Regions have the same ARNs.
func TestDrills(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	cases := drillCases()

	for _, name := range selectedDrills(cases) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, found := cases[name]
			if !found {
				t.Fatal("no such drill")
			}
			d.play(t, d.reportProblems)
		})
	}
}

// selectedDrills returns the names of the cases to run.
func selectedDrills(cases map[string]drill) []string {
	if *allDrills {
		return slices.Sorted(maps.Keys(cases))
	}
	return strings.Fields(sampleDrills)
}

// drillCases returns every drill, with the key PLAN/KIND/PACE.
func drillCases() map[string]drill {
	cases := map[string]drill{}
	for _, plan := range slices.Concat(moveDrills, repairDrills, tableDrills, routineDrills) {
		for kind := range strings.FieldsSeq(plan.kinds) {
			for _, pace := range drillPaces {
				if pace.wasPaused && !plan.keepsPause {
					continue
				}
				usesAWSCLI := *allDrills && kind == "go" // each call takes a second
				cases[plan.name+"/"+kind+"/"+pace.name] = drill{plan: plan, kind: kind, drillPace: pace, usesAWSCLI: usesAWSCLI}
			}
		}
	}
	return cases
}

func TestDrillRepeatsWorkWithoutDecisiveStep(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	for _, c := range []struct{ plan, omits string }{
		{"restore", "--skip"},
		{"bypass", "--skip"},
		{"repair-early-tick", "pause"},
		{"repair-without-pause", "concurrency"},
	} {
		t.Run(c.plan+" without "+c.omits, func(t *testing.T) {
			t.Parallel()
			d := drillCases()[c.plan+"/go/frequent"]
			d.omits = c.omits
			d.usesAWSCLI = false // the job keeps running, so the real script would reject a reset of its changing lock
			d.play(t, func() {
				if !slices.ContainsFunc(d.problems, func(p string) bool { return strings.HasPrefix(p, "repeated") }) {
					d.Errorf("the drill found no repeated work, only %q", d.problems)
				}
			})
		})
	}
}

func TestDrillSurvivesMistypedNames(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	for name := range strings.FieldsSeq(`
		rename-function/go rename-function/stack-long replace-trigger/long wrap-to-start/wrap after/long
		adopt-to-catch-up/go bypass-after-crash/long function-to-named/plain stack/stack region/go`) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := drillCases()[name+"/frequent"]
			d.mistypes = true
			d.play(t, d.reportProblems)
		})
	}
}

// A drill is an operator who changes one job.
type drill struct {
	drillPace
	plan       drillPlan
	kind       string
	omits      string // the operator omits the steps with this word
	mistypes   bool   // see [drill.enter]
	guarded    bool   // deployments set SOLOTICK_FIRST_RUN_BY to a near date
	usesAWSCLI bool

	*simulation.Installation                          // the one that the commands address
	origin                   *simulation.Installation // before any move
	data                     *userData
	f                        simulation.Function // as at the next deployment
	inStack                  bool
	disabled                 bool        // deployments keep the job from running
	wrongSource              string      // the lock that the operator mistakes for OLD_LOCK
	lockMustExist            bool        // the current step says to heed the warning about a missing lock
	output                   string      // of the last step
	ignoresSince             bool        // the job's handler processes only its tick
	removed                  bool        // solotick no longer monitors the job
	oldLock                  string      // in origin; must stay paused
	marked                   time.Time   // the tick that the operator has marked as completed
	warned                   []time.Time // due times whose repeat a step announces
	problems                 []string
}

// simulate deploys the job in a new simulation, and calls test.
func (d *drill) simulate(t *testing.T, test func()) {
	t.Helper()
	d.f = drillKinds[d.kind]
	d.f.Name = "report"
	d.f.Schedule = d.schedule
	d.inStack = strings.HasPrefix(d.kind, "stack")

	simulation.Run(t, simulation.Options{CLI: d.cli, Stack: d.inStack}, func(s *simulation.Installation) {
		d.Installation, d.origin = s, s
		s.Account.Edit(func() { s.Account.Rule("calendar", d.schedule, "calendar", "") })
		d.data = newUserData(func() []simulation.Due { return s.Dues(s.Function("calendar")) })

		if d.plan.before != nil {
			d.plan.before(d)
		}
		d.deploy()
		test()
	})
}

// play follows the plan, and then calls report.
func (d *drill) play(t *testing.T, report func()) {
	t.Helper()
	d.simulate(t, func() {
		d.Until(simulation.Night.Add(d.start))
		if d.wasPaused {
			d.do("pause report --reason earlier")
		}

		d.plan.steps(d)
		d.passTick()
		d.Pass(20 * time.Minute)

		d.checkData()
		d.checkPager()
		d.checkReports()
		report()
	})
}

func (d *drill) problem(format string, args ...any) {
	d.problems = append(d.problems, fmt.Sprintf(format, args...))
}

func (d *drill) reportProblems() {
	for _, problem := range d.problems {
		d.Error(problem)
	}
}

func (d *drill) checkData() {
	a := d.data.audit()
	if len(a.lost) > 0 {
		d.problem("lost ticks: %v", a.lost)
	}
	unwarned := slices.DeleteFunc(a.repeated, func(due time.Time) bool { return slices.ContainsFunc(d.warned, due.Equal) })
	if len(unwarned) > 0 {
		d.problem("repeated ticks: %v", unwarned)
	}
	if a.staleTokens > 0 {
		d.problem("%d runs had a lower token than an earlier run", a.staleTokens)
	}
}

func (d *drill) checkReports() {
	if d.removed {
		return
	}

	d.wantStatus(d.status(), d.data.lastDone(), false)
	if out := d.Shell("status --check " + d.f.Name); out.Code != exitOK {
		d.problem("status --check: %s", out)
	}
	if out := d.Shell("why " + d.f.Name); !strings.Contains(out.Stdout, "Nothing to do.") {
		d.problem("why: %s", out)
	}
	if d.oldLock != "" && lockItem(d.origin, d.oldLock)["paused"] == nil {
		d.problem("the old lock %s is not paused", d.oldLock)
	}
}
