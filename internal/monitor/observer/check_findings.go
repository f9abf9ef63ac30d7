package observer

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// deniedPrefix starts the text of a denial, which each check tests again. Only this text identifies a
// stored denial, so it must not change.
const deniedPrefix = "the observer is not allowed to invoke "

// withFindings adds two findings to a job's monitoring state. Deployed gets the time at which its alias was moved,
// if that is known. Obstacle gets the reason that the job cannot be invoked, and ObstacleAt the current time.
//
// An empty reason clears a stored denial, but no other obstacle. A reason that is already in effect keeps its time.
func withFindings(w history.Watched, j catalog.Job, lock control.State, reason string) history.Watched {
	aliasMoved := j.MayIgnoreWrapper && !j.Modified.IsZero() && j.Deployed.After(j.Modified)
	if aliasMoved {
		w.Deployed = j.Deployed.UTC().Truncate(time.Millisecond)
	}
	storedDenial := strings.HasPrefix(w.Obstacle, deniedPrefix)
	switch {
	case reason == "" && storedDenial:
		w.Obstacle = ""
		w.ObstacleAt = time.Time{}
	case reason != "" && reason != health.Obstacle(j, lock, w):
		w.Obstacle = reason
		w.ObstacleAt = time.Now().UTC().Truncate(time.Millisecond)
	}
	return w
}

// storeFindings stores the result of [withFindings], so that `solotick status` and `solotick why`
// report what the observer has found. Alerts do not depend on it, so an error is only logged.
func (o *Observer) storeFindings(ctx context.Context, j catalog.Job, lock control.State, reason string) {
	_, err := o.History.UpdateWatched(ctx, j.Spec.Name, func(w history.Watched) history.Watched {
		if !health.Monitored(w) { // store nothing, because only a full check starts monitoring
			return w
		}
		return withFindings(w, j, lock, reason)
	})
	if err != nil {
		o.Logger.LogAttrs(ctx, slog.LevelWarn, "problem not recorded", slog.String("job", j.Name()), slog.String("error", err.Error()))
	}
}
