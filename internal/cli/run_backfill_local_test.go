package cli

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The tutorial's exercise reruns ticks of a function under `solotick up`, whose rule has a rate.
func TestRangeOfLocalRateRuleRunsDeliveredTimes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		spec := job.Spec{Name: "export", Schedule: "rate(1 minute)", Lease: 3 * time.Second, Timeout: 10 * time.Second}
		w := newWorld(t, spec)
		w.Manifest.Jobs[2].Function += trigger.LocalAlias
		delivered := events.Tick{Time: minute().Add(-40 * time.Second), Source: events.KindRule}
		idle := func(context.Context, *singleton.Run) error { return nil }
		if _, err := singleton.Do(t.Context(), w.Locks, spec, delivered, idle, singleton.WithPublisher(w)); err != nil {
			t.Fatal(err)
		}
		w.want(exitOK, "run export --from 2026-01-20T12:17:00Z --to 2026-01-20T12:18:59Z --force --yes", "1 of 2: 2026-01-20 12:17:20", "2 of 2: 2026-01-20 12:18:20")
	})
}
