package observer_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
)

func TestInputThatCannotBeStoredHarmsOnlyItsJob(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	amongNeighbors(t, func(s *neighbors) {
		s.deploy("bad", longSpec, false)
		s.Account.Schedule("bad", hourlyCron, "bad", `{"tick":"<aws.scheduler.scheduled-time>","template":"`+strings.Repeat("&", 100<<10)+`"}`)
		s.pass(1)
		s.wantReported("shorten the input")
	})
}

func TestMalformedInputsAlertSaysThatEventsFail(t *testing.T) {
	t.Parallel()
	const input = `{"token":"` + accounttest.Secret + `"}`
	amongNeighbors(t, func(s *neighbors) {
		s.Account.Schedule("bad", hourlyCron, "bad", input)
		for _, inputs := range []string{"[" + input + "]", "[" + input + ",]"} {
			s.deploy("bad", "{}", false, "SOLOTICK_INPUTS="+inputs)
			s.Must(s.Observer.Check(s.Context(), true))
		}
		if bad, _ := s.alerts(); len(bad) != 1 || !strings.Contains(bad[0], "SOLOTICK_INPUTS") || !strings.Contains(bad[0], "its events fail") {
			t.Errorf("alerts: %q", bad)
		}
		s.wantNoLeak()
	})
}
