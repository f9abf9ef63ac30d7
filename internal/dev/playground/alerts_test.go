package playground

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/playground/board"
)

// alerts runs a full check, and returns the alerts that the terminal would print.
func alerts(ctx context.Context, t *testing.T, p *Playground) (found []Message) {
	t.Helper()
	if err := p.newStack(nil).Check(ctx, true); err != nil {
		t.Fatal(err)
	}
	for len(p.messages) > 0 {
		if m := <-p.messages; m.Event == "alert" {
			found = append(found, m)
		}
	}
	return found
}

func TestObserverShowsAlertOfFailingJobOnce(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Options){
		"on schedule": func(*Options) {},
		"off":         func(o *Options) { o.Off = []string{"all"} },
		"sped up":     func(o *Options) { o.Speed = 60 },
	} {
		t.Run(name, func(t *testing.T) {
			o := counter(t, 0, 0)
			o.Functions[0].Env[failAfter] = "1"
			change(&o)
			p, ctx := mustOpen(t, o)
			if got := alerts(ctx, t, p); len(got) != 0 {
				t.Errorf("alerts before the first run: %+v", got)
			}
			if _, err := p.Finish(ctx, "counter", []byte(`{"tick":"2025-01-01T02:00:00Z"}`), Follow{}); err != nil {
				t.Fatal(err)
			}
			got := append(alerts(ctx, t, p), alerts(ctx, t, p)...)
			if len(got) != 1 || got[0].Job != "counter" || !strings.Contains(got[0].Text, "invalid row") || !strings.Contains(got[0].Text, "solotick --stack local why counter") {
				t.Fatalf("alerts = %+v, want one with the cause and a command", got)
			}
			if !slices.ContainsFunc(p.Board.Since(0).Lines, func(l board.Line) bool { return l.Job == "counter" && l.Text == got[0].Text }) {
				t.Error("the web UI does not show the alert")
			}
		})
	}
}

func TestRunningObserverAlertsOfInvalidAfter(t *testing.T) {
	t.Parallel()
	o := withFollower(stockOptions(t), "orphan", "missing")
	o.ObserverPeriod = 100 * time.Millisecond
	p, _ := mustOpen(t, o)
	p.StartObserver()
	select {
	case m := <-p.messages:
		if m.Event != "alert" || m.Job != "orphan" || !strings.Contains(m.Text, `unknown job "missing"`) {
			t.Errorf("message = %+v, want an alert with the cause", m)
		}
	case <-time.After(time.Minute):
		t.Error("no alert")
	}
}

func TestObserverIgnoresTicksBetweenSessions(t *testing.T) {
	t.Parallel()
	o := counter(t, 0, 0)
	o.ObserverPeriod, o.Functions[0].Spec.Schedule = time.Hour, "cron(0 2 * * ? *)"
	p, ctx := mustOpen(t, o)
	alerts(ctx, t, p)
	saved, err := p.history.Watched(ctx, "counter")
	if err != nil || saved.Fingerprint == "" {
		t.Fatalf("monitoring state %+v, error %v", saved, err)
	}
	saved.Since = saved.Since.AddDate(0, -2, 0)
	saved.Changed = saved.Since
	if err := p.history.Watch(ctx, "counter", saved); err != nil {
		t.Fatal(err)
	}
	p.StartObserver()
	if got := alerts(ctx, t, p); len(got) != 0 {
		t.Errorf("alerts at the start of a session: %+v", got)
	}
}
