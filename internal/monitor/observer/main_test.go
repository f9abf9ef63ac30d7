package observer

import (
	"log/slog"
	"runtime/debug"
	"testing"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// The SDK allocates much for each request, but little stays in use. A larger heap saves collections.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}

// withEmptyTable runs a test with an observer that has only a history and an alert store.
func withEmptyTable(t *testing.T, test func(*singletontest.World, *Observer, ownitems.Table)) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("items", "pk", "sk")
		items := ownitems.Table{Client: w.Client(), Name: "items", PartitionKey: "pk", SortKey: "sk"}
		store, err := history.New(w.Client(), history.Config{Table: "items", PartitionKey: "pk", SortKey: "sk"})
		if err != nil {
			w.T.Fatal(err)
		}
		alerts := Messages{Store: alert.Store{Table: items, Scope: "observer"}}
		test(w, &Observer{Config: Config{History: store, Alerts: &alerts, Logger: slog.New(slog.DiscardHandler)}}, items)
	})
}

func denyOperation(w *singletontest.World, operation string, count int) {
	w.DB.Inject(locktest.Fault{Operation: operation, Count: count, Kind: locktest.FaultError, Code: "AccessDeniedException", Status: 400})
}
