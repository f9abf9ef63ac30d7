package singletontest_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestWorldLogsNoLockEvents(t *testing.T) {
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))

	singletontest.Test(t, func(w *singletontest.World) {
		if _, err := locktest.SimulateHolder(w.T.Context(), w.Client(), "locks", spec.Name, time.Second, "crashed"); err != nil {
			w.T.Fatal(err)
		}
		if got := w.Deliver(spec, billing(idempotent), singletontest.At(time.Now())); got.Result.Takeover == nil {
			w.T.Errorf("no takeover: %s", got)
		}
	}, singletontest.Setup(billsTable))

	if strings.Contains(log.String(), "lock_taken_over") {
		t.Errorf("logged %s", &log)
	}
}
