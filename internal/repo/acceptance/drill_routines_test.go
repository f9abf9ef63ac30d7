package acceptance

// This file follows the everyday procedures, in which a lock forgets no work.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
)

const (
	threePartitions = `{"finishWithin":"1h","partitions":3}`
	afterImport     = `"after":"import",`
)

var routineDrills = []drillPlan{
	{name: "adopt", kinds: plainKinds, before: (*drill).omitSolotick, steps: (*drill).takeLock},
	{name: "pause", kinds: adoptedKinds + stackKinds, steps: func(d *drill) {
		commands := strings.Split(readSection(d.T, "operations.md", "Pause or stop a job").next("pause", d.names()), "\n")
		pause, _, _ := strings.Cut(commands[0], " #")
		d.do(pause)
		d.wait()
		d.do(commands[len(commands)-1])
		if !d.catchesUp() {
			d.followWhy()
		}
	}},
	{name: "pause-pipeline", kinds: "long", before: (*drill).becomeDownstream, steps: func(d *drill) {
		d.do("pause import --reason maintenance")
		d.do("pause report --reason maintenance")
		d.Pass(2 * time.Hour)
		d.do("resume import")
		d.do("resume report")
	}},
	{name: "schedule", kinds: adoptedKinds, steps: func(d *drill) { d.editSchedule(movedSchedule(d.schedule), "") }},
	{name: "time-zone", kinds: adoptedKinds, before: func(d *drill) { d.f.Scheduler = true }, steps: func(d *drill) {
		d.editSchedule(d.schedule, "America/New_York")
		d.passTick()
	}},
	{name: "add-tick", kinds: plainKinds, wantPage: "bypasses the lock", before: (*drill).useConstantInput, steps: (*drill).addTick},
	{name: "add-tick-to-listed-input", kinds: plainKinds, steps: (*drill).addTick, before: func(d *drill) {
		d.useConstantInput()
		d.f.Variables = []string{"SOLOTICK_INPUTS=[" + d.f.Input + "]"}
	}},
	{name: "partitions", kinds: "long partitioned", steps: func(d *drill) { d.convert(threePartitions) }},
	{name: "partitions-in-mid-tick", kinds: "long partitioned", mayPage: true, steps: func(d *drill) {
		d.failNextTick(1, simulation.ErrDown)
		d.f.Spec = threePartitions
		d.deploy()
		d.data.fix()
		d.wait()
	}},
	{name: "remove-partitions", kinds: "partitioned", steps: func(d *drill) { d.convert(longSpec) }},
	{name: "skip-item", kinds: catchUpKinds, mayPage: true, steps: func(d *drill) { d.unblock("--skip-item") }},
	{name: "skip", kinds: catchUpKinds, mayPage: true, steps: func(d *drill) { d.unblock("--skip") }},
	{name: "backfill", kinds: plainKinds, steps: (*drill).backfill},
	{name: "run-now", kinds: adoptedKinds + stackKinds, steps: (*drill).runNow},
	{name: "remove", kinds: adoptedKinds + stackKinds, steps: (*drill).removeAndDeployAgain},
	{name: "uninstall", kinds: plainKinds, steps: (*drill).uninstall},
	{name: "uninstall-catch-up", kinds: catchUpKinds, wantPage: "lacks solotick", steps: (*drill).uninstallAndClose},
	{name: "uninstall-downstream", kinds: "long", mayPage: true, before: (*drill).becomeDownstream, steps: (*drill).uninstall},
}

func (d *drill) omitSolotick() { d.removed = true }

func (d *drill) uninstall() {
	d.omitSolotick()
	d.f.Schedule = d.schedule
	d.deploy()
}

func (d *drill) uninstallAndClose() {
	d.uninstall()
	d.Pass(10 * time.Minute)
	d.do(readSection(d.T, "platform.md", "Uninstall").next("--close", d.names()))
}

func (d *drill) runNow() {
	if !d.catchesUp() {
		d.warned = append(d.warned, d.data.lastDone()) // the handler does one period's work
	}
	d.do(readSection(d.T, "operations.md", "Run a job now").next("now", d.names()))
}

// removeAndDeployAgain removes the job, and then checks that its lock has kept the pause and the progress.
func (d *drill) removeAndDeployAgain() {
	d.do(readSection(d.T, "operations.md", "Remove a job").next("pause", d.names()))
	done := d.data.lastDone()

	if d.inStack {
		d.RemoveJob(d.f.Name)
	}
	d.DeleteTrigger(d.f.Name)
	d.DeleteFunction(&d.f)
	d.Pass(time.Hour)
	if !slices.ContainsFunc(d.Messages(), func(m simulation.Message) bool { return strings.HasSuffix(m.Subject, "disappeared") }) {
		d.problem("no notice says that the job disappeared")
	}

	d.deploy()
	d.wait()
	d.wantStatus(d.status(), done, true)

	d.do("resume " + d.f.Name)
	if !d.catchesUp() {
		d.passTick()
		for _, tick := range d.data.audit().lost {
			d.do("run " + d.f.Name + " --force --tick " + utcText(tick))
		}
	}
}

func (d *drill) deployUpstream() {
	d.Deploy(&simulation.Function{Name: "import", Schedule: d.schedule, Spec: longSpec})
}

func (d *drill) followUpstream() {
	d.f.Schedule = ""
	d.f.Spec = strings.Replace(d.f.Spec, "{", "{"+afterImport, 1)
}

func (d *drill) becomeDownstream() {
	d.deployUpstream()
	d.followUpstream()
}

func (d *drill) editSchedule(expression, zone string) {
	d.schedule = expression
	for _, name := range []string{"calendar", "report"} {
		d.EditTrigger(name, func(trigger accounttest.Object) {
			trigger["ScheduleExpression"] = expression
			trigger["ScheduleExpressionTimezone"] = zone
		})
	}
}

func (d *drill) useConstantInput() {
	d.f.Scheduler = true
	d.f.Input = `{"report":"daily"}`
}

func (d *drill) addTick() {
	d.f.Input = `{"report":"daily","tick":"<aws.scheduler.scheduled-time>"}`
	d.deploy()
}

func (d *drill) unblock(flags string) {
	tick := d.failNextTick(1, simulation.ErrDown)
	if flags == "--skip" {
		d.warned = append(d.warned, tick) // the rerun of the gap repeats the tick's finished writes
	}
	d.do("pause report --reason blocked")

	for _, p := range d.status().Partitions {
		if flags == "--skip-item" && p.Status == control.PartitionFailed {
			flags += fmt.Sprint(" --partition ", p.Index)
		}
	}
	d.do(readSection(d.T, "operations.md", "Unblock a job").next("progress", d.names()) + " " + flags)
	d.do("resume report")

	d.passTick()
	d.data.fix()
	d.followWhy()
}

// backfill edits the dates and minutes of the manual's example.
func (d *drill) backfill() {
	const minute = "2006-01-02 15:04"
	examples := strings.Split(readSection(d.T, "operations.md", "Rerun a tick").next("--from", d.names()), "\n")
	dues := d.data.audit().done
	edit := strings.NewReplacer("2026-12-01 02:00", dues[0].Format(minute), "2026-12-07 02:00", d.data.lastDone().Format(minute))

	d.data.erase()
	d.do(edit.Replace(examples[len(examples)-1]))
}
