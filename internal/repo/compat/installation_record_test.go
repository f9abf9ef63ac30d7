//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// wholeTable is an installation's table, with the account's functions and the release's report on them.
type wholeTable struct {
	At        time.Time                         `json:"at"`
	Email     string                            `json:"email,omitempty"` // the address for alerts
	Functions []deployed                        `json:"functions"`
	Table     struct{ Items []json.RawMessage } `json:"table"` // nested, so that each item takes one line
	Status    map[string]jobState               `json:"status"`
}

// deployed is an hourly function, or one that follows another job.
type deployed struct {
	Name      string `json:"name"`
	Spec      string `json:"spec,omitempty"`
	Go        bool   `json:"go,omitempty"`
	Unmarked  bool   `json:"unmarked,omitempty"` // it calls Wrap, and lacks SOLOTICK_SPEC
	Scheduler bool   `json:"scheduler,omitempty"`
	Alias     string `json:"alias,omitempty"`
	Items     int    `json:"items,omitempty"`
	Timeout   int    `json:"timeout,omitempty"` // in seconds

	Modified string `json:"modified"` // in Lambda's format
	Disabled bool   `json:"disabled,omitempty"`
	Fails    bool   `json:"fails,omitempty"`
	Crashes  bool   `json:"crashes,omitempty"`
}

// jobState is the part of a job's status that has no wording.
type jobState struct {
	Health     string           `json:"health"`
	Done       time.Time        `json:"done_tick,omitzero"`
	Unfinished []unfinishedWork `json:"unfinished,omitempty"`
}

type unfinishedWork struct {
	Kind  string    `json:"kind"`
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
}

const (
	// exportJob is a long job whose last tick is unfinished, because its item "c" fails.
	exportJob = "export"
	// quietTime is the time after a snapshot in which no tick is due and no job changes its health.
	quietTime = 20 * time.Minute
)

var exportItems = []string{"a", "b", "c", "d"}

func tickAt(hour int) time.Time { return simulation.Night.Add(time.Duration(hour) * time.Hour) }

// deploy creates the function. The function exportJob passes its items to handled.
func (d *deployed) deploy(s *simulation.Installation, handled func(item string)) *simulation.Function {
	f := &simulation.Function{
		Name: d.Name, Spec: d.Spec, Scheduler: d.Scheduler, Alias: d.Alias, Items: d.Items,
		Fails: d.Fails, Crashes: d.Crashes, FailAt: d.Items / 2, Timeout: time.Duration(d.Timeout) * time.Second,
	}
	if d.Go {
		f.Runtime = simulation.GoStart
	}
	if d.Unmarked {
		f.Runtime = simulation.GoWrap
		f.Unmarked = true
	}
	if !strings.Contains(d.Spec, `"after"`) {
		f.Schedule = simulation.Hourly
	}
	if d.Name == exportJob {
		f.Work = exportHandler(f, handled)
	}

	s.Deploy(f)
	s.Account.Edit(func() {
		s.Account.Functions[f.Name]["LastModified"] = d.Modified
		s.Account.Functions[f.Target()]["LastModified"] = d.Modified
	})
	if d.Disabled {
		s.Disable(d.Name)
	}
	return f
}

// update copies the function's current state.
func (d *deployed) update(s *simulation.Installation) {
	f := s.Function(d.Name)
	d.Spec = f.Spec
	d.Fails = f.Fails
	d.Crashes = f.Crashes
	d.Disabled = d.Name == "disabled"
	s.Account.Edit(func() { d.Modified, _ = s.Account.Functions[d.Name]["LastModified"].(string) })
}

func exportHandler(f *simulation.Function, handled func(item string)) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			List: func(_ context.Context, after string) ([]string, bool, error) {
				return exportItems[slices.Index(exportItems, after)+1:], false, nil
			},
			Key: func(item string) string { return item },
			Handle: func(_ context.Context, item, _ string) error {
				if f.Fails && item == "c" {
					return simulation.ErrDown
				}
				handled(item)
				return nil
			},
			Shared: true,
		})
	}
}

func statusOf(s *simulation.Installation) map[string]jobState {
	s.Helper()
	var status struct {
		Jobs []struct {
			jobState
			Name string `json:"name"`
		} `json:"jobs"`
	}
	s.JSON(&status, "status")

	all := map[string]jobState{}
	for _, j := range status.Jobs {
		all[j.Name] = j.jobState
	}
	return all
}

// writeInstallation runs five ticks of jobs that are named after what happens to them.
func writeInstallation(t *testing.T) (release wholeTable) {
	t.Helper()
	const long = `{"finishWithin":"6h"}`
	release.Email = "you@example.com"
	release.Functions = []deployed{
		{Name: "healthy"},
		{Name: "healthy-go", Go: true, Scheduler: true, Items: 2},
		{Name: "healthy-alias", Alias: "live"},
		{Name: "healthy-unmarked", Unmarked: true},
		{Name: "partitioned", Spec: `{"finishWithin":"6h","partitions":2}`, Items: 4},
		{Name: "downstream", Spec: `{"finishWithin":"6h","after":"partitioned"}`},
		{Name: "failing", Timeout: 900}, // its retries can take long, so it is not yet overdue
		{Name: "failed-twice"},
		{Name: "failed-once"},
		{Name: "recovered"},
		{Name: "overdue"},
		{Name: "missed"},
		{Name: "closed"},
		{Name: "skipped-items", Items: 4},
		{Name: "ignored-error", Items: 4},
		{Name: "failed-rerun", Items: 4},
		{Name: exportJob, Spec: long},
		{Name: "stopped", Spec: long, Items: 4},
		{Name: "paused"},
		{Name: "disabled"},
		{Name: "blocked"},
	}

	simulation.Run(t, simulation.Options{CLI: simulatedCLI, AlertEmail: release.Email}, func(s *simulation.Installation) {
		s.Checks = simulation.FullChecks
		for i := range release.Functions {
			release.Functions[i].Modified = simulation.LastModified(time.Now())
			release.Functions[i].deploy(s, func(string) {})
		}

		runIncidents(s)

		for i := range release.Functions {
			release.Functions[i].update(s)
		}
		release.At = time.Now().UTC()
		release.Status = statusOf(s)
		release.Table.Items = scan(s.T, s.DB, installation.Name)

		s.TakeMessages()
		s.Pass(quietTime)
		s.WantMessages()
	})
	return release
}

func runIncidents(s *simulation.Installation) {
	before := func(hour int) { s.Until(tickAt(hour).Add(-10 * time.Minute)) }
	tick := func(hour int) string { return " --tick " + tickAt(hour).Add(s.RuleSecond).Format(time.RFC3339) }

	before(1)
	s.Function("missed").Crashes = true
	s.Function("closed").Crashes = true
	s.Function("recovered").Fails = true

	before(2)
	s.Function("recovered").Fails = false
	s.Want(0, "run recovered"+tick(1))
	s.Function("failed-once").Fails = true
	s.Function("ignored-error").IgnoresError = true
	s.Function("skipped-items").BadItem = func(item int) bool { return item == 1 }

	before(3)
	s.Function("blocked").Spec = `{"lease":"10 s"}`
	s.Deploy(s.Function("blocked"))
	s.Function("missed").Crashes = false
	s.Function("closed").Crashes = false
	s.Function("failed-once").Fails = false
	s.Function("ignored-error").IgnoresError = false
	s.Function("skipped-items").BadItem = nil
	s.Function("failed-twice").Fails = true
	s.Function("overdue").Crashes = true
	s.Disable("disabled")
	s.Want(0, "pause paused --reason upgrade")

	before(4)
	s.Want(0, "progress closed --close --reason obsolete"+tick(1)+".."+tickAt(3).Format(time.RFC3339))
	s.Function("failed-rerun").Fails = true
	s.Want(1, "run failed-rerun --force --yes"+tick(1))
	s.Function("failed-rerun").Fails = false
	s.Function("failing").Fails = true
	s.Function(exportJob).Fails = true
	s.Function("stopped").Fails = true

	s.Until(tickAt(4))
	s.Want(0, "stop stopped --yes")
	s.Until(tickAt(4).Add(25 * time.Minute))
}
