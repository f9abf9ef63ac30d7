package acceptance

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// A dry run names the events that the real command then sends, their outcomes, and its warnings and questions.
// The exception is a job with a run in progress or another unfinished tick, of which the dry run must warn.
func TestDryRunPredictsRealRun(t *testing.T) {
	slow.SkipIfRace(t)
	first := seed.First(t)
	for n := range uint64(seed.Cases(t, 40)) {
		t.Run(fmt.Sprint("seed ", first+n), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(first+n, 0))
			rehearse(t, random.IntN(3) == 0, func(r *rehearsal) {
				story := &rehearsedStory{rehearsal: r, random: random}
				story.deploy()
				for range 5 {
					story.disturb()
					story.compare(story.command())
				}
			})
		})
	}
}

// rehearsedStory gives the hourly job "report" a random past.
type rehearsedStory struct {
	*rehearsal
	random *rand.Rand
	f      *simulation.Function
	source *simulation.Function // has the trigger
	resume string               // the command that the last failed rerun printed
}

func (s *rehearsedStory) pick(texts ...string) string { return texts[s.random.IntN(len(texts))] }

func (s *rehearsedStory) deploy() {
	const after = `{"finishWithin":"50m","after":"import"}`
	s.f = &simulation.Function{Name: "report", Schedule: s.pick(simulation.Hourly, "rate(1 hour)"), Scheduler: s.random.IntN(3) == 0}
	s.f.Spec = s.pick("", "", "", longJob, longJob, `{"finishWithin":"50m","partitions":2}`, after)
	s.f.Runtime = []simulation.Runtime{simulation.Layer, simulation.Layer, simulation.GoStart}[s.random.IntN(3)]
	if s.stack {
		s.f.Runtime = simulation.GoStack
	}
	if s.f.Spec != "" || s.f.Runtime != simulation.Layer {
		s.f.Items = 3
	}

	s.source = s.f
	if s.f.Spec == after {
		s.source = s.Deploy(&simulation.Function{Name: "import", Runtime: s.f.Runtime, Spec: longJob, Schedule: s.f.Schedule})
		s.f.Schedule = ""
	}

	s.RuleSecond = time.Duration(s.random.IntN(30)) * time.Second
	s.Deploy(s.f)
	s.PassTicks(s.f, s.random.IntN(4))
}

// disturb causes a fault, and then repairs the handler.
func (s *rehearsedStory) disturb() {
	ticks := 1 + s.random.IntN(2)
	switch s.pick("nothing", "success", "lost", "lost", "failure", "bad item", "failed rerun", "failed rerun", "pause", "manual tick", "disabled", "stop", "crash", "deleted lock") {
	case "success":
		s.PassTicks(s.f, ticks)
	case "lost":
		s.DropTicks = true
		s.PassTicks(s.f, ticks)
	case "failure":
		s.fail()
		s.PassTicks(s.f, ticks)
	case "bad item":
		s.f.BadItem = func(item int) bool { return item == 1 }
		s.PassTicks(s.f, ticks)
	case "failed rerun":
		s.fail()
		s.resume = resumeLine.FindString(s.Shell("run report " + s.tickRange() + " --force --yes").Stderr)
	case "pause":
		s.Shell("pause report --for 70m --reason audit")
		s.PassTicks(s.f, ticks)
	case "manual tick":
		s.Shell("run report --tick now")
	case "disabled":
		s.Disable(s.source.Name)
		s.PassTicks(s.f, ticks)
		s.Enable(s.source.Name)
	case "stop":
		s.fail()
		s.PassTicks(s.f, 1)
		s.Shell("stop report --yes")
	case "crash":
		s.fail()
		s.f.Err = simulation.ErrKilled
		s.PassTicks(s.f, 1)
	case "deleted lock":
		s.DeleteLock(s.f)
	}

	s.DropTicks = false
	s.f.Fails = false
	s.f.Err = nil
	s.f.BadItem = nil
	s.Pass(time.Minute) // until the history has the last command's runs
}

func (s *rehearsedStory) fail() {
	s.f.Fails = true
	s.f.FailAt = s.random.IntN(3)
}

func (s *rehearsedStory) hoursAgo(n int) string {
	return time.Now().UTC().Add(time.Duration(-n) * time.Hour).Format("2006-01-02T15:00")
}

func (s *rehearsedStory) tickRange() string {
	from := s.random.IntN(5)
	return fmt.Sprintf("--from %s --to %s:59", s.hoursAgo(from), s.hoursAgo(s.random.IntN(from+1)))
}

func (s *rehearsedStory) command() string {
	if line := s.resume; line != "" && s.random.IntN(2) == 0 {
		return line
	}

	tick := "--tick " + s.hoursAgo(s.random.IntN(3))
	force := s.pick(" --force", " --force", " --force --restart", " --force --resend")
	form := s.pick("--tick now", "--due", tick, tick+force, tick+" --skipped", s.tickRange(), s.tickRange(), s.tickRange()+force, s.tickRange()+force)
	return "run report " + form + s.pick("", " --yes")
}

// tickResult is a line of the JSON output of run.
type tickResult struct {
	Tick    time.Time
	Outcome string
}

func (s *rehearsedStory) results(out simulation.Output) (all []tickResult) {
	for line := range strings.Lines(out.Stdout) {
		var result tickResult
		s.Must(json.Unmarshal([]byte(line), &result))
		all = append(all, result)
	}
	return all
}

var (
	// dryRunWords are the additions to the real command's standard error.
	dryRunWords = regexp.MustCompile(`Would ask: |\(assuming \w+\)\n|(?m:^(This was a dry run|The following applies).*\n)`)
	// resumeAdvice is absent from a dry run, which starts no rerun.
	resumeAdvice = regexp.MustCompile(`(?s)(solotick: warning: A rerun repeats[^\n]*\.\n)?(solotick run: |; )(to resume|then, for the remaining ticks), run:.*`)
	// earlierTicksWarning is a warning that a dry run also prints for ticks that were due during a pause.
	earlierTicksWarning = regexp.MustCompile(`solotick: warning: these jobs may have missed earlier ticks.*\n`)
)

// compare runs a command line with and then without --dry-run.
func (s *rehearsedStory) compare(line string) {
	precision := time.Millisecond
	if s.random.IntN(8) == 0 { // without the history, each run erases the only record of a rule's second
		precision = time.Minute
		s.Account.Fail("Query", "AccessDeniedException")
		defer s.Account.Fail("Query", "")
	}

	dry := s.preview(line + " --json")
	s.Answers = strings.Repeat("y\n", strings.Count(dry.Stderr, "[y/N]")) + "resume\n"
	actual := s.Shell(line + " --json")
	s.Answers = strings.Repeat("y\n", 5)

	s.Note("dry run:\n%s\nreal run:\n%s", dry, actual)
	if strings.Contains(dry.Stderr, "so the real command may wait for it") {
		s.Log("undecided")
		return
	}

	results := s.results(actual)
	returnsEarly := s.f.Spec != "" && strings.Contains(line, "--due") // run --due does not wait for a long job's tick
	for i, result := range results {
		if result.Outcome == "continued" && returnsEarly {
			results[i].Outcome = "completed"
		}
	}
	s.compareTicks(s.results(dry), results, precision)
	s.compareMessages(dry, actual)
}

func (s *rehearsedStory) compareTicks(predicted, actual []tickResult, precision time.Duration) {
	sameTick := func(a, b time.Time) bool { return a.Truncate(precision).Equal(b.Truncate(precision)) }

	var named []time.Time
	for _, result := range predicted {
		if result.Outcome != "completed" && result.Outcome != "" { // otherwise the command sends no event
			named = append(named, result.Tick)
		}
	}
	s.Logf("%d events", len(named))
	invoked := slices.CompactFunc(s.invoked, time.Time.Equal) // a tick can take several invocations
	if !slices.EqualFunc(named, invoked, sameTick) {
		s.Fatalf("the dry run names %v, but the real run invoked %v", named, invoked)
	}

	cameTrue := func(want, got tickResult) bool {
		ran := want.Outcome == "would_run" && got.Outcome == "completed"
		rejected := want.Outcome == "paused" && got.Outcome == "error" // the observer gives a paused downstream job no ticks
		return sameTick(want.Tick, got.Tick) && (want.Outcome == got.Outcome || ran || rejected)
	}
	if !slices.EqualFunc(predicted, actual, cameTrue) {
		s.Fatalf("the dry run predicts %v, but the real run printed %v", predicted, actual)
	}
}

func (s *rehearsedStory) compareMessages(dry, actual simulation.Output) {
	if dry.Code != actual.Code {
		s.Fatalf("the dry run exits with %d, but the real run with %d", dry.Code, actual.Code)
	}

	got := dryRunWords.ReplaceAllString(dry.Stderr, "")
	want := resumeAdvice.ReplaceAllString(actual.Stderr, "")
	if !earlierTicksWarning.MatchString(want) {
		got = earlierTicksWarning.ReplaceAllString(got, "")
	}
	if strings.TrimSpace(got) != strings.TrimSpace(want) {
		s.Fatalf("the dry run says:\n%s\nThe real run says:\n%s", got, want)
	}
}
