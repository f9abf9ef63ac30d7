//go:build compat

package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/cli"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
)

const installationFile = "installation.json"

func simulatedCLI(ctx context.Context, args []string, terminal simulation.Terminal) int {
	env := map[string]string{"USER": simulation.Operator}
	console := cli.Console{Getenv: func(name string) string { return env[name] }, AWS: &terminal.AWS}
	console.In, console.Out, console.Err = terminal.In, terminal.Out, terminal.Err
	console.Interactive = terminal.Interactive
	return cli.Run(ctx, args, console)
}

// upgrade is what the current observer and commands did wrong with a release's table.
type upgrade struct {
	misreported []string // differences from the release's status
	pages       []string // messages and alert events, although nothing had changed
	exported    []string // the items that exportJob handled after its repair
}

// open runs the current code on the table. After the quiet time, it repairs exportJob.
func (release wholeTable) open(t *testing.T) (u upgrade) {
	t.Helper()
	simulation.Run(t, simulation.Options{CLI: simulatedCLI, Start: release.At, AlertEmail: release.Email}, func(s *simulation.Installation) {
		s.Checks = simulation.FullChecks
		for _, d := range release.Functions {
			d.deploy(s, func(item string) { s.Edit(func() { u.exported = append(u.exported, item) }) })
		}
		put(s.T, s.DB, installation.Name, release.Table.Items)

		u.misreported = release.compare("before the first check", statusOf(s))
		s.Pass(quietTime)
		u.misreported = append(u.misreported, release.compare("after the checks", statusOf(s))...)

		for _, message := range s.Messages() {
			u.pages = append(u.pages, message.Subject)
		}
		for _, event := range s.Alerts() {
			u.pages = append(u.pages, fmt.Sprint(event.Action, " ", event.Job, " ", event.State))
		}

		s.Function(exportJob).Fails = false
		s.Until(release.At.Truncate(time.Hour).Add(90 * time.Minute))
	})
	return u
}

// compare requires the recorded health, last tick and unfinished work. More unfinished work is allowed.
func (release wholeTable) compare(when string, current map[string]jobState) (problems []string) {
	for name, want := range release.Status {
		got := current[name]
		unlisted := func(work unfinishedWork) bool { return !slices.Contains(got.Unfinished, work) }
		if got.Health != want.Health || !got.Done.Equal(want.Done) || slices.ContainsFunc(want.Unfinished, unlisted) {
			problems = append(problems, fmt.Sprintf("%s, job %s has %s, want %s", when, name, show(got), show(want)))
		}
	}
	return problems
}

func readInstallation(t *testing.T, release wholeTable) {
	t.Helper()
	if len(release.Status) != len(release.Functions) {
		t.Fatalf("the recording has the status of %d jobs, want %d", len(release.Status), len(release.Functions))
	}

	u := release.open(t)
	for _, problem := range u.misreported {
		t.Error(problem)
	}
	if len(u.pages) > 0 {
		t.Errorf("got the pages %q, want none", u.pages)
	}
	if want := slices.Concat([]string{"c", "d"}, exportItems); !slices.Equal(u.exported, want) {
		t.Errorf("the long job handled %q, want the rest of its tick and the next tick: %q", u.exported, want)
	}
}

// A reader that ignores one kind of item must fail readInstallation.
func TestInstallationNeedsLedgersAndAlertRecords(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "*", installationFile))
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded tables: %v", err)
	}

	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			t.Parallel()
			release := decode[wholeTable](t, readFile(t, file))

			if u := release.without(`"#unfinished"`, `"#missed"`).open(t); len(u.misreported) == 0 {
				t.Error("the status is the same without the ledgers")
			}
			if u := release.without(`"ALERT#`).open(t); len(u.pages) == 0 {
				t.Error("no page is repeated without the alert records")
			}

			hasUnmarked := slices.ContainsFunc(release.Functions, func(d deployed) bool { return d.Unmarked })
			if hasUnmarked && len(release.without(`#unmarked"`).open(t).misreported) == 0 {
				t.Error("the status is the same without the list of unmarked functions")
			}
		})
	}
}

// without returns a table that lacks the items with any of the texts.
func (release wholeTable) without(texts ...string) wholeTable {
	release.Table.Items = slices.DeleteFunc(slices.Clone(release.Table.Items), func(item json.RawMessage) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(item, []byte(text)) })
	})
	return release
}
