package acceptance

// These tests check what pause and resume say about the job's next run.

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	nextTickPromise = "next tick will"
	longWaitNotice  = "in the pause"
)

// forKinds runs a test for each kind of job. The job is deployed, and its first tick is not yet due.
func forKinds(t *testing.T, kinds, schedule string, test func(*drill)) {
	t.Helper()
	for kind := range strings.FieldsSeq(kinds) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			d := &drill{kind: kind, drillPace: drillPace{schedule: schedule}}
			d.simulate(t, func() { test(d) })
		})
	}
}

// wantOutput runs a command whose output must lack one text, and contain the others.
func (d *drill) wantOutput(command, unwanted string, texts ...string) {
	d.Helper()
	wantNone(d.Installation, d.Want(exitOK, command, texts...).Stdout, unwanted)
}

func TestResumeSaysThatScheduleIsDisabled(t *testing.T) {
	forKinds(t, adoptedKinds+stackKinds, simulation.Hourly, func(d *drill) {
		d.Want(exitOK, "pause report --reason move")
		d.disable()
		d.wantOutput("resume report", nextTickPromise, "is resumed", "schedule is disabled")
		d.Want(exitOK, "resume report", "was not paused", "schedule is disabled")

		d.Want(exitOK, "pause report --reason move --for 1m")
		d.Pass(2 * time.Minute)
		d.Want(exitOK, "resume report", "no longer paused", "schedule is disabled")

		d.Want(exitOK, "pause report --reason move")
		d.enable()
		d.wantOutput("resume report", "disabled", "is resumed")
	})
}

func TestResumeSaysWhyNoTickWillCome(t *testing.T) {
	slow.SkipIfShort(t)
	for name, c := range map[string]struct {
		kinds, want string
		before      func(*drill)
		during      func(*drill)
	}{
		"disabled in the console": {kinds: stackKinds, want: "disabled outside a deployment", during: (*drill).disableTrigger},
		"deleted trigger":         {kinds: "go long", want: "no trigger", during: func(d *drill) { d.DeleteTrigger("report") }},
		"constant input": {kinds: "wrap", want: "schedule is disabled", during: (*drill).disable, before: func(d *drill) {
			d.useConstantInput()
			d.f.Variables = []string{"SOLOTICK_INPUTS=[" + d.f.Input + "]"}
			d.deploy()
		}},
		"before the start date": {kinds: "partitioned", want: "start and end dates", during: func(d *drill) {
			d.EditTrigger("report", func(o accounttest.Object) { o["StartDate"] = simulation.Night.AddDate(1, 0, 0).Unix() })
		}},
		"without after": {kinds: "long", want: "no trigger", before: func(d *drill) {
			d.disabled = true
			d.replaceTriggerWithAfter()
		}},
		"disabled upstream job": {
			kinds: "long", want: "upstream job import", before: (*drill).replaceTriggerWithAfter,
			during: func(d *drill) { d.Disable("import") },
		},
		"disabled job with after": {kinds: "stack-long", want: "job is disabled", before: func(d *drill) {
			d.DeleteTrigger("report")
			d.DeployJob(manifest.Job{Spec: d.stackSpec("import")})
			d.DeployJob(manifest.Job{Spec: job.Spec{Name: "report", After: "import", FinishWithin: time.Hour}, Disabled: true})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			forKinds(t, c.kinds, simulation.Hourly, func(d *drill) {
				if c.before != nil {
					c.before(d)
				}
				d.passTick()
				d.Want(exitOK, "pause report --reason move")
				if c.during != nil {
					c.during(d)
				}

				d.Pass(20 * time.Minute)
				d.wantOutput("resume report", nextTickPromise, c.want)
			})
		})
	}
}

func (d *drill) replaceTriggerWithAfter() {
	d.becomeDownstream()
	d.replace(d.f)
}

func TestResumeContinuesUnfinishedTickOfDisabledJob(t *testing.T) {
	forKinds(t, "long stack-long", simulation.Monthly, func(d *drill) {
		d.failNextTick(1, simulation.ErrDown)
		d.Want(exitOK, "pause report --reason fix")
		d.disable()
		d.data.fix()

		d.Want(exitOK, "resume report", "unfinished tick will continue", "schedule is disabled")
		d.Pass(10 * time.Minute)
		d.checkData()
		d.reportProblems()
	})
}

func TestPauseNamesLongWait(t *testing.T) {
	forKinds(t, catchUpKinds+stackKinds, simulation.Monthly, func(d *drill) {
		notice := []string{"Tick 2000-01-03 02:00 UTC", longWaitNotice, "not until 2000-02-03 02:00 UTC"}
		d.Want(exitOK, "pause --all --yes --reason maintenance --for 2h", notice...)
		d.Until(nightMinute(15))
		d.Want(exitOK, "pause report --reason longer --for 3h --replace", notice...)
		d.Pass(10 * time.Minute)
		d.Want(exitOK, "resume report", notice...)

		d.Pass(20 * time.Minute)
		if done := d.data.audit().done; len(done) > 0 {
			d.Errorf("the ticks %v ran without the operator", done)
		}

		d.Want(exitOK, "run report --tick '2000-01-03 02:00'")
		d.checkData()
		d.checkPager()
		d.reportProblems()
	})
}

func TestPauseNamesOnlyTicksThatWait(t *testing.T) {
	const pause = "pause report --reason maintenance "
	for name, c := range map[string]struct {
		schedule string
		test     func(*drill)
	}{
		"several ticks": {simulation.Monthly, func(d *drill) {
			d.Want(exitOK, pause+"--until 2000-03-04T00:00:00Z", "Ticks 2000-01-03", "to 2000-03-03", "not until 2000-04-03")
		}},
		"rate": {"rate(7 days)", func(d *drill) {
			d.Until(nightMinute(5))
			d.Want(exitOK, pause+"--until 2000-01-11T00:00:00Z", "Tick 2000-01-10", "not until 2000-01-17")
		}},
		"last tick of the schedule": {"cron(0 2 3 1 ? 2000)", func(d *drill) {
			d.Want(exitOK, pause+"--for 2h", "Tick 2000-01-03", "no later run")
		}},
		"next run within a day": {simulation.Nightly, func(d *drill) {
			d.wantOutput(pause+"--for 2h", longWaitNotice)
			d.Until(nightMinute(5))
			d.wantOutput("resume report", longWaitNotice)
		}},
		"pause ends at the tick": {simulation.Monthly, func(d *drill) {
			d.wantOutput(pause+"--until 2000-01-03T02:00:00Z", longWaitNotice)
			d.wantOutput("resume report", longWaitNotice)
		}},
		"completed tick": {simulation.Monthly, func(d *drill) {
			d.Until(simulation.Night)
			d.wantOutput(pause+"--for 2h", longWaitNotice)
			d.wantOutput("resume report", longWaitNotice)
		}},
		"skipped tick": {simulation.Monthly, func(d *drill) {
			d.Want(exitOK, pause)
			d.Until(nightMinute(5))
			d.Want(exitOK, "progress report --skip --tick 02:00 --reason obsolete")
			d.wantOutput(pause+"--for 2h --replace", longWaitNotice)
			d.wantOutput("resume report", longWaitNotice)
		}},
		"disabled schedule": {simulation.Monthly, func(d *drill) {
			d.disable()
			d.wantOutput(pause+"--for 2h", longWaitNotice)
		}},
	} {
		t.Run(name, func(t *testing.T) { forKinds(t, "go stack-long", c.schedule, c.test) })
	}
}

func TestPauseNamesNoWaitForJobWithAfter(t *testing.T) {
	forKinds(t, "long", simulation.Monthly, func(d *drill) {
		d.replaceTriggerWithAfter()
		d.wantOutput("pause report --reason maintenance --for 2h", longWaitNotice)
		d.Until(nightMinute(15))
		d.wantOutput("resume report", longWaitNotice)

		d.Pass(10 * time.Minute)
		d.checkData()
		d.reportProblems()
	})
}
