package lockkit_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// defaultLog returns what f writes to slog's default logger.
func defaultLog(t *testing.T, f func(*world)) string {
	t.Helper()
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))

	inWorld(t, f)
	return log.String()
}

func electDuringOutage(opts ...lockkit.Option) func(*world) {
	return func(w *world) {
		w.db.Inject(locktest.Fault{Kind: locktest.FaultThrottle, Count: -1})
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
		defer cancel()

		_ = w.process(opts...).RunAsLeader(ctx, name, lease, func(context.Context) error { return nil })
	}
}

func TestElectionLogsOutageByDefault(t *testing.T) {
	if log := defaultLog(t, electDuringOutage()); !strings.Contains(log, "event=contend_failed") {
		t.Errorf("the log lacks the failure: %q", log)
	}
}

func TestNilLoggerTurnsLoggingOff(t *testing.T) {
	if log := defaultLog(t, electDuringOutage(lockkit.WithLogger(nil))); log != "" {
		t.Errorf("logged %q", log)
	}
}

func TestHealthyLockLogsNothing(t *testing.T) {
	log := defaultLog(t, func(w *world) {
		first := w.acquire(w.process())
		time.AfterFunc(2*lease, func() { w.release(first) })
		callAcquire(w, w.process())
	})
	if log != "" {
		t.Errorf("logged %q", log)
	}
}
