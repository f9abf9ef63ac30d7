package observer_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestRenamedJobGetsCommandThatCopiesProgress(t *testing.T) {
	t.Parallel()
	const old = accounttest.FunctionARN + "export#rule/hourly"
	for lock, change := range map[string]func(s *exportJob){
		"export#rule/v2": func(s *exportJob) {
			delete(s.Account.Rules, "hourly")
			s.Account.Rule("v2", hourlyCron, "export", "")
		},
		"export": func(s *exportJob) {
			s.addUpstream("import")
			s.Account.Go("export", `{"finishWithin":"1h","after":"import"}`)["Timeout"] = 60
		},
		"export2#rule/hourly": func(s *exportJob) {
			delete(s.Account.Functions, "export")
			s.Account.Go("export2", s.spec)["Timeout"] = 60
			s.Account.Rule("hourly", hourlyCron, "export2", "")
		},
	} {
		inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
			s.poll(0)
			s.deliver()
			change(s)
			text := s.poll(overdue.Every, "export disappeared")
			name, _, _ := strings.Cut(lock, "#")
			if !strings.Contains(text, " progress "+name+" --start-from '"+old+"' --reason rename\n") {
				s.Error(text)
			}
			s.poll(overdue.Every)
			if w, err := s.History.Watched(s.Context(), accounttest.FunctionARN+lock); err != nil || w.Replaces != old {
				s.Errorf("%s replaces %q, error %v", lock, w.Replaces, err)
			}
		})
	}
}

func TestAddingAfterWithCopiedProgressRepeatsNoHistory(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		const lock = accounttest.FunctionARN + "export"
		last := time.Now()
		s.deliver()
		_, pauseErr := s.controls.Pause(s.Context(), lock+"#rule/hourly", control.Pause{By: "ana", Why: "rename"})
		old, oldErr := s.controls.Look(s.Context(), lock+"#rule/hourly")
		renamed, err := s.controls.Look(s.Context(), lock)
		if err := errors.Join(pauseErr, oldErr, err, s.controls.StartFrom(s.Context(), renamed, old)); err != nil {
			s.Fatal(err)
		}
		s.spec = `{"finishWithin":"1h","after":"import"}`
		s.addUpstream("import")
		s.Account.Go("export", s.spec)["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
		s.Account.Functions["export"]["Timeout"] = 60
		s.poll(0)
		time.Sleep(time.Hour)
		var since time.Time
		s.Function("export").Work = func(_ context.Context, run *singleton.Run) error {
			since = runtest.Since(run)
			return nil
		}
		s.complete("import", last.Add(time.Hour))
		if !since.Equal(last) {
			s.Errorf("the first interval starts at %s, want %s", since, last)
		}
	})
}
