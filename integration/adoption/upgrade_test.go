//go:build adoption

package adoption

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
)

// latestRelease is the tag or commit from which CHANGELOG.md gives the upgrade steps.
const latestRelease = "59317481"

// changelogEdits holds the changelog's steps for the sources in testdata/upgrade, as pairs of old and new text.
var changelogEdits []string

// A part is what one step of an upgrade deploys.
type part string

const (
	theObserver  part = "observer"
	theFunctions part = "functions"
)

// TestUpgrade upgrades a stack and an installation of the latest release, while their jobs are in trouble.
// Run one order at a time, because each needs an empty account.
func TestUpgrade(t *testing.T) {
	orders := map[string][]part{
		"observer first": {theObserver, theFunctions},
		// The installation publishes the new layer, so its functions need a second deployment.
		"functions first": {theFunctions, theObserver, theFunctions},
	}
	for name, order := range orders {
		t.Run(name, func(t *testing.T) {
			a := newAccount(t)
			released, current := a.buildReleases()
			a.cdk("bootstrap", "aws://000000000000/"+a.cfg.Region)

			t.Run("stack", func(t *testing.T) {
				t.Parallel()
				tr := newTrial(t, released, current)
				tr.run(&stackSetup{trial: tr}, order)
			})
			t.Run("installation", func(t *testing.T) {
				t.Parallel()
				tr := newTrial(t, released, current)
				tr.run(&installationSetup{trial: tr}, order)
			})
		})
	}
}

// A setup deploys the jobs of a trial.
type setup interface {
	// create deploys the latest release, and sets the fields of the trial that describe the deployment.
	create()
	// upgrade deploys one part again, from the current code.
	upgrade(p part)
	// deliver sends a job the event of its trigger.
	deliver(job string, due time.Time, fails bool)
	// lock returns the name of a job's lock.
	lock(job string) string
	// verify follows the last step of docs/upgrading.md, up to the test alert.
	verify()
}

// A trial operates these daily jobs, each of which records its work in a file:
//
//   - steady completes every tick.
//   - failing fails its last tick, whose grace period is over.
//   - late receives neither of its last two ticks, and must catch up.
//   - unfinished is a long job that stays in the middle of its tick.
//   - missed is a plain function that does not receive its second tick. Only an installation can have such a job.
type trial struct {
	account
	released, current release
	ticks             [3]time.Time // the last was due an hour ago

	// These fields describe the deployment.
	daily                  []string // the jobs, without unfinished
	flags                  string   // selects the deployment in a command
	topic, table, observer string
	releasedMessages       []string // the subjects of the released observer's messages

	alerts *alertLog
	pages  []string // what unfinished must have recorded
}

func newTrial(t *testing.T, released, current release) *trial {
	t.Helper()
	tr := &trial{account: newAccount(t), released: released, current: current}
	last := time.Now().UTC().Add(-time.Hour).Truncate(time.Minute)
	tr.ticks = [3]time.Time{last.AddDate(0, 0, -2), last.AddDate(0, 0, -1), last}
	return tr
}

func (tr *trial) run(s setup, order []part) {
	tr.cli = tr.released.cli
	s.create()
	tr.alerts = &alertLog{queue: tr.subscribe(tr.topic, filepath.Base(tr.Name()))}
	tr.causeTrouble(s)
	tr.wantMessages(tr.releasedMessages...)

	tr.cli = tr.current.cli // the changelog's first step
	functions := tr.released
	for _, p := range order {
		tr.Logf("upgrading the %s", p)
		s.upgrade(p)
		if p == theFunctions {
			functions = tr.current
		}

		s.deliver("steady", tr.ticks[2], false)
		s.deliver("failing", tr.ticks[2], true)
		tr.exportPages(2, functions)
		tr.wantMessages() // an upgrade repeats no page
	}

	tr.exportPages(10-len(tr.pages), functions)
	tr.check(os.Remove(filepath.Join(tr.dir, "failing-fault")))
	s.deliver("failing", tr.ticks[2], false) // Lambda's retry
	tr.followAdvice("late", 1)
	if slices.Contains(tr.daily, "missed") {
		tr.followAdvice("missed", 0) // its newest tick is completed
	}
	tr.wantMessages("failing recovered", "late recovered")
	tr.want(0, tr.flags+" status --check")

	s.verify()
	tr.want(0, tr.flags+" check --test-alert steady")
	tr.wantMessages("test alert for steady")
	tr.wantAllWorkOnce()
}

// source returns a file of testdata/upgrade for the given release.
func (tr *trial) source(r release, file string) string {
	tr.Helper()
	first := tr.ticks[0]
	return strings.NewReplacer(
		"@SCHEDULE@", fmt.Sprintf("cron(%d %d * * ? *)", first.Minute(), first.Hour()),
		"@FIRST_TICK@", first.Format(time.RFC3339), "@DIR@", tr.dir, "@CODE@", r.jobs,
	).Replace(r.source(tr.T, file))
}

// causeTrouble delivers three days of ticks.
func (tr *trial) causeTrouble(s setup) {
	tr.Helper()
	start := tr.ticks[0].AddDate(0, 0, -1).Format(time.RFC3339)
	for _, job := range tr.daily {
		tr.want(0, tr.flags+" progress "+job+" --start-from "+start+" --reason new --yes")
		s.deliver(job, tr.ticks[0], false)
	}
	tr.checkJobs()

	for _, due := range tr.ticks[1:] {
		s.deliver("steady", due, false)
	}
	s.deliver("failing", tr.ticks[1], false)
	tr.touch("failing-fault")
	s.deliver("failing", tr.ticks[2], true)
	for _, job := range tr.daily {
		tr.backdateMonitoring(s.lock(job))
	}
	if slices.Contains(tr.daily, "missed") {
		s.deliver("missed", tr.ticks[2], false)
	}

	s.deliver("unfinished", tr.ticks[2], false)
	tr.exportPages(2, tr.released)
}

// backdateMonitoring pretends that the observer has monitored a job since before its first tick.
func (tr *trial) backdateMonitoring(lock string) {
	tr.Helper()
	since := tr.ticks[0].Add(-time.Hour)
	_, err := tr.history(tr.table).UpdateWatched(tr.Context(), lock, func(w history.Watched) history.Watched {
		if w.Since.IsZero() {
			tr.Fatalf("the observer does not monitor %s", lock)
		}
		w.Since = since
		w.Changed = since
		if !w.Tracked.IsZero() {
			w.Tracked = since
		}
		return w
	})
	tr.check(err)
}

// checkJobs makes the observer check all jobs, as it does every ten minutes.
func (tr *trial) checkJobs() {
	tr.Helper()
	tr.fireSchedule(tr.observer, time.Now().Truncate(10*time.Minute), false)
}

// exportPages lets the long job write more pages with the given build. Only the observer invokes the job.
func (tr *trial) exportPages(count int, build release) {
	tr.Helper()
	for range count {
		page := len(tr.pages)
		tr.touch(fmt.Sprint("page-", page))
		tr.pages = append(tr.pages, fmt.Sprint(page, " ", build.name))
	}

	for deadline := time.Now().Add(3 * time.Minute); len(tr.work("unfinished")) < len(tr.pages); time.Sleep(5 * time.Second) {
		if time.Now().After(deadline) {
			tr.want(0, tr.flags+" history unfinished")
			tr.Fatalf("got the pages %q, want %q", tr.work("unfinished"), tr.pages)
		}
		tr.checkJobs()
	}
}

// followAdvice runs the command that `solotick why` prints for a job, and confirms it.
func (tr *trial) followAdvice(job string, whyCode int) {
	tr.Helper()
	var why struct{ Command string }
	tr.check(json.Unmarshal([]byte(tr.solotick(whyCode, strings.Fields(tr.flags+" why --json "+job)...)), &why))

	arguments, found := strings.CutPrefix(why.Command, "solotick ")
	if !found {
		tr.Fatalf("why advises %q for %s, want a solotick command", why.Command, job)
	}
	tr.want(0, arguments+" --yes")
}

var subjectField = regexp.MustCompile(`"Subject": *"solotick: ([^"]*)"`)

// wantMessages checks the subjects of all messages that the topic has received since the last call.
func (tr *trial) wantMessages(want ...string) {
	tr.Helper()
	var got []string
	receive := func() {
		tr.checkJobs()
		tr.alerts.receive(tr.account)
		got = nil
		for _, match := range subjectField.FindAllStringSubmatch(tr.alerts.text, -1) {
			got = append(got, match[1])
		}
	}

	for deadline := time.Now().Add(2 * time.Minute); len(got) < len(want) && time.Now().Before(deadline); {
		receive()
	}
	for range 2 { // some alerts wait for a second check
		receive()
	}

	tr.Logf("messages:\n%s", tr.alerts.text)
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		tr.Errorf("got the messages %q, want %q", got, want)
	}
	tr.alerts.text = ""
}

func (tr *trial) wantAllWorkOnce() {
	tr.Helper()
	var days []string
	for _, due := range tr.ticks {
		days = append(days, due.Format(time.DateOnly))
	}
	for _, job := range tr.daily {
		if got := slices.Sorted(slices.Values(tr.work(job))); !slices.Equal(got, days) {
			tr.Errorf("%s booked the days %q, want %q", job, got, days)
		}
	}

	if got := tr.work("unfinished"); !slices.Equal(got, tr.pages) {
		tr.Errorf("got the pages %q, want %q", got, tr.pages)
	}
}

// work returns the lines that a job has recorded.
func (tr *trial) work(job string) []string {
	tr.Helper()
	text, err := os.ReadFile(filepath.Join(tr.dir, job))
	if !os.IsNotExist(err) {
		tr.check(err)
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}

func (tr *trial) touch(name string) {
	tr.Helper()
	tr.check(os.WriteFile(filepath.Join(tr.dir, name), nil, 0o600))
}
