package acceptance

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// A typedTime is a command as an operator types it, with the due times that the operator means.
type typedTime struct {
	story       func(s *dailyShop, command string, first, last time.Time)
	first, last string
}

// manualTimes has every time that the manual shows in a command for a deployed job.
var manualTimes = map[string]typedTime{
	`why billing --at 02:00`: {explainsTick, "2026-12-07 02:00", "2026-12-07 02:00"},

	`run billing --tick now`:                {repeatsNothing, "2026-12-07 02:00", "2026-12-07 02:00"},
	`run billing --tick 02:00`:              {repairsFailedTick, "2026-12-07 02:00", "2026-12-07 02:00"},
	`run billing --tick "2026-06-02 04:00"`: {repairsFailedTick, "2026-06-02 04:00", "2026-06-02 04:00"},
	`run billing --tick "2026-06-06 04:00"`: {repairsFailedTick, "2026-06-06 04:00", "2026-06-06 04:00"},

	`run billing --tick 02:00 --force`:                                         {redoesTicks, "2026-12-07 02:00", "2026-12-07 02:00"},
	`run billing --from '2026-12-01 02:00' --to '2026-12-07 02:00:59' --force`: {redoesTicks, "2026-12-01 02:00", "2026-12-07 02:00"},
	`run billing --from 2026-11-01 --to 2026-11-30 --force`:                    {redoesTicks, "2026-11-01 02:00", "2026-11-30 02:00"},

	`progress billing --close --tick 02:00`:                    {closesTicks, "2026-12-07 02:00", "2026-12-07 02:00"},
	`progress billing --close --tick 02:00..05:00`:             {closesTicks, "2026-12-07 05:00", "2026-12-07 05:00"},
	`progress billing --close --tick '2026-12-01..2026-12-07'`: {closesTicks, "2026-12-01 02:00", "2026-12-07 02:00"},
}

// otherTimes has commands that the manual describes without an example.
var otherTimes = map[string]typedTime{
	`run billing --tick 2026-12-26T02:00:00Z`: {repairsExactTick, "2026-12-26 02:00", "2026-12-26 02:00"},

	`history billing --from 02:00 --to 02:00`: {explainsTick, "2026-12-07 02:00", "2026-12-07 02:00"},
	`run billing --tick 02:00 --skipped`:      {retriesSkippedItem, "2026-12-07 02:00", "2026-12-07 02:00"},
	`progress billing --skip --tick 02:00`:    {skipsFailedTick, "2026-12-07 02:00", "2026-12-07 02:00"},
}

func TestTypedTimeSelectsItsTicks(t *testing.T) {
	all := maps.Clone(manualTimes)
	maps.Copy(all, otherTimes)

	for command, typed := range all {
		for name, trigger := range dailyTriggers {
			t.Run(name+"/"+command, func(t *testing.T) {
				t.Parallel()
				first, last := minuteInUTC(t, typed.first), minuteInUTC(t, typed.last)
				withDailyShop(t, trigger, first, func(s *dailyShop) { typed.story(s, command, first, last) })
			})
		}
	}
}

func minuteInUTC(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.DateTime, text+":00")
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// failLastTick completes the day before a tick. The tick then fails after it has charged the customer.
func failLastTick(s *dailyShop, due time.Time, failure error) {
	s.deliver(due.Add(-simulation.Day), due.Add(-simulation.Day), nil)
	s.deliver(due, due, failure)
	s.Until(due.Add(time.Hour))
}

func explainsTick(s *dailyShop, command string, _, due time.Time) {
	failLastTick(s, due, simulation.ErrDown)
	s.wantRepair(nil, func() {
		if out := s.Shell(command); !strings.Contains(out.Stdout, simulation.ErrDown.Error()) {
			s.Errorf("the output lacks the tick's error:\n%s", out)
		}
	})
}

func repeatsNothing(s *dailyShop, command string, _, due time.Time) {
	s.deliver(due.Add(-simulation.Day), due, nil)
	s.Until(due.Add(50 * time.Second))
	s.wantRepair(nil, func() { s.Want(exitFailed, command, "already completed") })
}

func repairsFailedTick(s *dailyShop, command string, _, due time.Time) {
	failLastTick(s, due, simulation.ErrDown)
	s.wantRepair(datesOf(due, due), func() { s.Want(exitOK, command) })
	s.Want(exitOK, "why billing", "Nothing to do")
}

// repairsExactTick runs the command of a sample report. A time with seconds is exact, so on a rate schedule it is
// another tick. The operator must learn that, and the real tick, before the run.
func repairsExactTick(s *dailyShop, command string, _, due time.Time) {
	if !s.rate {
		repairsFailedTick(s, command, due, due)
		return
	}

	failLastTick(s, due, simulation.ErrDown)
	out := s.Want(exitOK, command, firedAtOtherTime+s.tickOf(due).Format(time.DateTime), "new idempotency keys")
	wantAbsent(s.Installation, out.Stdout, s.tickOf(due).Format(time.TimeOnly))
}

func retriesSkippedItem(s *dailyShop, command string, _, due time.Time) {
	failLastTick(s, due, singleton.Skip(simulation.ErrDown))
	s.Want(exitOK, command, "new idempotency keys")
	s.Settle()

	if _, found := s.invoices[due.Format(time.DateOnly)]; !found {
		s.Errorf("got the invoices %v, want one for %s", s.invoices, due)
	}
	s.Want(exitOK, "why billing", "Nothing to do")
}

func redoesTicks(s *dailyShop, command string, first, last time.Time) {
	newest := last
	if last.After(first) { // the command has dates, so it must not select a later day
		newest = last.Add(simulation.Day)
	}
	s.deliver(first.Add(-simulation.Day), newest, nil)
	s.Until(newest.Add(time.Hour))

	s.wantRepair(datesOf(first, last), func() {
		wantAbsent(s.Installation, s.Want(exitOK, command).Stderr, firedAtOtherTime)
	})
}

// closesTicks lets the ticks and the day before them skip their item. Only that earlier day must stay listed.
func closesTicks(s *dailyShop, command string, first, last time.Time) {
	earlier := first.Add(-simulation.Day)
	s.deliver(earlier, last, singleton.Skip(simulation.ErrDown))
	s.Until(last.Add(time.Hour))

	s.wantRepair(nil, func() { s.Want(exitOK, command+" --reason done") })

	report := s.Shell("why billing").Stdout
	for _, date := range datesOf(earlier, last) {
		listed := strings.Contains(report, "--tick "+date)
		if want := date == earlier.Format(time.DateOnly); listed != want {
			s.Errorf("%s is listed: %t, want %t", date, listed, want)
		}
	}
}

// skipsFailedTick checks that a late retry of the skipped tick does nothing.
func skipsFailedTick(s *dailyShop, command string, _, due time.Time) {
	failLastTick(s, due, simulation.ErrDown)
	s.wantRepair(nil, func() {
		s.Want(exitOK, command+" --reason done")
		s.Fire("billing", s.tickOf(due))
	})
}

var (
	// commandWithTime matches a command's name, and its flags up to a comment, a reason or the end of its code.
	commandWithTime = regexp.MustCompile("solotick (?:--\\S+ \\S+ )*(run|why|progress|history) \\S+ ([^`#\n]*--(?:tick|at|from) [^`#\n]*)")
	afterFlags      = regexp.MustCompile(` --reason .*| +$`)
	placeholderTime = regexp.MustCompile(`--(tick|at|from) [A-Z]`)
)

func TestTypedTimesAreThoseOfManual(t *testing.T) {
	pages, err := filepath.Glob("../../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}

	shown := map[string]bool{}
	for _, page := range append(pages, "../../../README.md") {
		content, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}

		text := strings.ReplaceAll(string(content), `"'`+"\n", `"`+"\n") // the end of a quoted script
		for _, m := range commandWithTime.FindAllStringSubmatch(text, -1) {
			if !placeholderTime.MatchString(m[2]) {
				shown[m[1]+" billing "+afterFlags.ReplaceAllString(m[2], "")] = true
			}
		}
	}

	got, want := slices.Sorted(maps.Keys(shown)), slices.Sorted(maps.Keys(manualTimes))
	if !slices.Equal(got, want) {
		t.Errorf("the manual shows:\n%s\nbut manualTimes has:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
