package playground

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// inactive returns the reason that a job gets no ticks automatically, or "". Unlike
// [Options.unscheduled], it also validates After against the other jobs.
func (p *Playground) inactive(js *jobs, j *deployedJob) string {
	return cmp.Or(p.options.unscheduled(j.Function), p.invalidAfter(js, j))
}

// invalidAfter returns the error in a job's After setting. It returns "" if the job would get no
// ticks anyway.
func (p *Playground) invalidAfter(js *jobs, j *deployedJob) string {
	if j.Spec.After == "" || p.options.unscheduled(j.Function) != "" {
		return ""
	}
	js.checkAfter.Do(func() {
		var specs []job.Spec
		var adopted []string
		spelling := map[string]string{}
		for _, j := range js.current {
			spec := j.Spec
			if strings.HasSuffix(j.commandTarget(), trigger.LocalTicklessAlias) {
				spec.Schedule = ""
			}
			if a := j.Adopted(); a != nil && !a.Config.CallsStart() {
				adopted = append(adopted, spec.Name)
				spelling[spec.Name] = a.Reference
			}
			specs = append(specs, spec)
		}
		graph := schedule.NewGraph(specs, adopted...)
		graph.Spelling = spelling
		for _, spec := range specs {
			js.invalidAfter = append(js.invalidAfter, graph.Check(spec.Name, time.Now()))
		}
	})
	if i := slices.Index(js.current, j); i >= 0 && js.invalidAfter[i] != nil {
		return js.invalidAfter[i].Error()
	}
	return ""
}

// runsAfter describes when a job with After runs.
func runsAfter(spec job.Spec) string {
	return strings.TrimSpace("runs after " + strings.Join(spec.Upstream(), " and ") + " " + spec.Schedule)
}

// checkDeliverable rejects a manual tick for a job with After, because its run would reject the tick.
func checkDeliverable(spec job.Spec) error {
	if spec.After == "" {
		return nil
	}
	return fmt.Errorf("%s %s: deliver a tick to the upstream job instead, or run %[1]s alone with `solotick invoke`", spec.Name, runsAfter(spec))
}
