//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestUIShowsPartitions(t *testing.T) {
	b, p := newScriptedUI(t), open(t)
	b.SetJobs([]project.Function{{Spec: job.Spec{Name: "export", FinishWithin: time.Hour, Partitions: job.MaxPartitions}}})
	p.do(chromedp.Navigate(b.url))
	p.setViewport(390, 800, "dark")
	p.click("#export .toggle")
	now := time.Now()
	s := control.State{Job: "export", Token: 1, CursorTick: now, Chain: &control.Chain{Tick: now, Invocations: 123, Checkpointed: now, Deadline: now.Add(time.Hour)}}
	for i := range job.MaxPartitions {
		s.Partitions = append(s.Partitions, control.Partition{Index: i, Status: control.PartitionDone, State: control.State{Tick: now}})
	}
	s.Partitions[7] = control.Partition{
		Index: 7, Status: control.PartitionFailed, NextAttempt: now.Add(10 * time.Minute),
		State: control.State{Prev: &control.Record{Tick: now, Outcome: "failed", Err: "<b>no price"}},
	}
	b.SetLock(s)
	p.until(`["123", "99 of 100", "10 min", "60 min"].every((part) => document.querySelector(".chain")?.textContent.includes(part))`)
	p.until(`document.querySelector(".partitions :nth-child(8)[data-status=failed]").title.includes("<b>no price")`)
	p.until(`document.documentElement.scrollWidth <= innerWidth`)
	p.screenshot("partitions.png")

	b.SetLock(control.State{Job: "export", Token: 2, Tick: now})
	p.until(`document.querySelector(".chain").hidden`)
	p.checkNoErrors()
}
