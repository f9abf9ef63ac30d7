package acceptance

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

func wantCaveats(s *simulation.Installation, want int, text string) {
	s.Helper()
	if got := strings.Count(text, health.CoverageCaveat); got != want {
		s.Errorf("got %d caveats, want %d:\n%s", got, want, text)
	}
}

// wantCaveatsInRecovery checks the email and chat text of the only recovery, and that no event has the caveat.
func wantCaveatsInRecovery(s *simulation.Installation, want int) {
	s.Helper()
	recoveries := slices.DeleteFunc(s.TakeMessages(), func(m simulation.Message) bool { return !strings.HasSuffix(m.Subject, "recovered") })
	if len(recoveries) != 1 {
		s.Fatalf("got the recoveries %v, want one", recoveries)
	}

	wantCaveats(s, want, recoveries[0].Text)
	wantCaveats(s, want, recoveries[0].Chat)
	for _, event := range s.Alerts() {
		wantCaveats(s, 0, fmt.Sprintf("%+v", event))
	}
}

func TestCoveredTickOfPerTickHandlerCanBeRerun(t *testing.T) {
	var credits atomic.Int64
	f := &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoStart}
	f.Work = func(context.Context, *singleton.Run) error {
		credits.Add(100)
		return nil
	}
	afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
		s.Want(exitOK, "pause export --reason move")
		s.PassTicks(f, 1)
		wantCaveats(s, 1, s.Want(exitFailed, "why export", "will cover").Stdout)
		wantCaveats(s, 1, s.Want(exitOK, "resume export", "will cover").Stdout)
		wantCaveats(s, 1, s.Want(exitFailed, "why export", "will cover").Stdout)

		s.PassTicks(f, 1)
		s.Want(exitOK, "status --check")
		wantCaveats(s, 0, s.Want(exitOK, "why export", "Nothing to do.").Stdout)
		advice := s.Want(exitFailed, "why export --at 03:00", "Nothing to do: ").Stdout
		wantCaveats(s, 1, advice)
		if out := s.Shell("why export --at 03:00 --json"); regexp.MustCompile(`"command": *"[^"]*--force`).MatchString(out.Stdout) {
			s.Errorf("a script would rerun the covered tick:\n%s", out)
		}
		if out := s.Shell("run export --tick 03:00"); !strings.Contains(out.Stdout, "only if its work is missing") {
			s.Errorf("the advice to force the tick has no condition:\n%s", out)
		}

		rerun := regexp.MustCompile("`(solotick .*)` only if").FindStringSubmatch(advice)
		if rerun == nil {
			s.Fatalf("why has no conditional rerun:\n%s", advice)
		}
		s.Want(exitOK, rerun[1])
		if got := credits.Load(); got != 300 {
			s.Errorf("got %d credits after three ticks, want 300", got)
		}
		wantCaveats(s, 0, s.Want(exitOK, "why export --at 03:00").Stdout)
	})
}

func TestRecoveryQualifiesOnlyPossibleCoverage(t *testing.T) {
	slow.SkipIfShort(t)
	failTicks := func(n int) func(*simulation.Installation, *simulation.Function) {
		return func(s *simulation.Installation, f *simulation.Function) {
			s.Edit(func() { f.Fails = true })
			s.PassTicks(f, n)
			s.Edit(func() { f.Fails = false })
			s.PassTicks(f, 1)
		}
	}
	rerunFailedTick := func(s *simulation.Installation, f *simulation.Function) {
		s.Edit(func() { f.Fails = true })
		s.PassTicks(f, 1)
		s.Edit(func() { f.Fails = false })
		s.Want(exitOK, printedRun(s, f.Name))
	}
	disableFor := func(d time.Duration) func(*simulation.Installation, *simulation.Function) {
		return func(s *simulation.Installation, f *simulation.Function) {
			s.Disable(f.Name)
			s.Pass(d)
			s.Enable(f.Name)
		}
	}

	for name, c := range map[string]struct {
		runtime  simulation.Runtime
		spec     string
		incident func(*simulation.Installation, *simulation.Function)
		want     int
	}{
		"Go job":                 {simulation.GoStart, "", failTicks(1), 1},
		"long job":               {simulation.Layer, longSpec, failTicks(2), 1},
		"plain function":         {simulation.Layer, "", failTicks(1), 0},
		"failed tick was rerun":  {simulation.GoStart, "", rerunFailedTick, 0},
		"disabled for a tick":    {simulation.GoStart, "", disableFor(time.Hour), 1},
		"disabled between ticks": {simulation.GoStart, "", disableFor(10 * time.Minute), 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := &simulation.Function{Schedule: simulation.Hourly, Runtime: c.runtime, Spec: c.spec}
			afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
				c.incident(s, f)
				s.Pass(20 * time.Minute)
				wantCaveatsInRecovery(s, c.want)
			})
		})
	}
}

func TestOutputAboutManyJobsQualifiesCoverageOnce(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		var all []*simulation.Function
		for name := range strings.FieldsSeq("a b c d e f") {
			all = append(all, s.Deploy(&simulation.Function{Name: name, Schedule: simulation.Hourly, Runtime: simulation.GoStart, Fails: true}))
		}
		s.PassTicks(all[0], 1)
		for _, f := range all {
			s.Edit(func() { f.Fails = false })
		}
		s.PassTicks(all[0], 1)
		wantCaveatsInRecovery(s, 1)

		s.Want(exitOK, "pause --all --reason move --yes")
		wantCaveats(s, 1, s.Want(exitOK, "resume --all --yes").Stdout)
	})
}

func TestReleaseQualifiesCoverage(t *testing.T) {
	for runtime, want := range map[simulation.Runtime]int{simulation.GoStart: 1, simulation.GoWrap: 0} {
		simulate(t, func(s *simulation.Installation) {
			crash := func(context.Context, *singleton.Run) error { return simulation.ErrKilled }
			f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: runtime, Work: crash})
			s.PassTicks(f, 1)
			wantCaveats(s, want, s.Want(exitOK, "release report --reason crashed --yes").Stdout)
		})
	}
}

func TestWhyQualifiesRerunOfGap(t *testing.T) {
	f := &simulation.Function{Schedule: simulation.FiveMinutes, Runtime: simulation.GoStart, Spec: `{"catchUp":"5m"}`}
	afterPausedTicks(t, f, func(s *simulation.Installation) {
		wantCaveats(s, 1, s.Want(exitOK, "why report", "covers the missing time").Stdout)
		wantUIAgrees(s)
	})
}
