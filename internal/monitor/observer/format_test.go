package observer

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/stored"
	"github.com/solotick/solotick/lockkit"
)

// reportHash is the SHA-256 hash of the lock name "report".
const reportHash = "845e91831319e89c4d656bdb80c278ac09a7230d61e5dfd2e1b1fbb436ac8917"

// installedOn returns the installation's observer for a table, in an account without functions.
func installedOn(t *testing.T, table stored.Table) (*Observer, *installationJobs) {
	t.Helper()
	locks, err := lockkit.New(table.Client, stored.TableName)
	if err != nil {
		t.Fatal(err)
	}

	app := &wiring.App{Locks: locks, PartitionKey: "pk", SortKey: "sk", AWS: accounttest.New().Config(), Logger: slog.New(slog.DiscardHandler)}
	variables := map[string]string{
		"AWS_LAMBDA_FUNCTION_NAME": installation.Observer,
		installation.LayerVariable: "layer", installation.TopicVariable: "topic", installation.AlertBusVariable: "bus",
		installation.EmailVariable: "you@example.com",
	}
	o, err := New(func(name string) string { return variables[name] }, app, table.Client)
	if err != nil {
		t.Fatal(err)
	}
	return o, o.Jobs.(*installationJobs)
}

// The format test of package catalog has the job's JSON.
func TestStoredFormatOfLongJob(t *testing.T) {
	j := catalog.FromTable("report")
	literal := stored.Item{"pk": "JOB#solotick-observer", "sk": reportHash, "job": stored.Encode(t, j.Stored())}

	written := stored.NewTable(t)
	_, jobs := installedOn(t, written)
	if err := jobs.save(t.Context(), j); err != nil {
		t.Fatal(err)
	}
	written.Want(literal)

	_, jobs = installedOn(t, stored.NewTable(t, literal))
	if got, err := jobs.load(t.Context()); err != nil || got["report"].Spec.Name != "report" {
		t.Errorf("got %+v, %v, want the job", got, err)
	}
}

// Without this item, the observer would invoke code that takes no lock a second time.
func TestStoredFormatOfLastInvocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const record = `{"tick":"1999-12-31T23:00:00Z","at":"2000-01-01T00:00:00Z","unread":true}`
		last := stored.JSON[lastInvocation](t, record)
		tick := events.Tick{Time: last.Tick}
		j := catalog.FromTable("report")
		j.MayIgnoreWrapper = true
		item := func(record string) stored.Item {
			return stored.Item{"pk": "JOB#solotick-observer#invoked#" + reportHash, "sk": "value", "value": record}
		}

		written := stored.NewTable(t)
		_, jobs := installedOn(t, written)
		g := &guard{jobs: jobs, job: j, event: events.RunEnded{Header: events.Header{Job: "report"}, Began: last.Tick}}
		if _, err := g.decide(t.Context(), tick); err != nil {
			t.Fatal(err)
		}
		last.At = time.Now() // in the local time zone
		written.Want(item(stored.Encode(t, last)))

		_, g.jobs = installedOn(t, stored.NewTable(t, item(record)))
		if _, withhold, err := g.readProof(t.Context(), tick); err != nil || !withhold {
			t.Errorf("withhold = %t, %v, want true", withhold, err)
		}
	})
}

// In the empty account, the observer reads the position and the lost job, and then clears them.
func TestStoredFormatOfDiscovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := stored.NewTable(t,
			stored.Item{"pk": "ALERT#solotick-observer#discovery", "sk": "value", "value": `{"rules":"hourly"}`},
			stored.Item{"pk": "ALERT#solotick-observer#lost", "sk": "value", "value": `[{"reason":"deleted"}]`},
		)
		o, jobs := installedOn(t, table)

		_, discoveryErr := jobs.continueDiscovery(t.Context())
		lostErr := o.storeLost(t.Context(), &check{known: map[string]alert.Record{}})
		_, _, searchErr := jobs.searchFor(t.Context(), "report", nil)
		if err := errors.Join(discoveryErr, lostErr, searchErr); err != nil {
			t.Fatal(err)
		}
		table.Want(
			stored.Item{"pk": "ALERT#solotick-observer#discovery", "sk": "value", "value": "{}"},
			stored.Item{"pk": "ALERT#solotick-observer#lost", "sk": "value", "value": "null"},
			stored.Item{"pk": "JOB#solotick-observer#search", "sk": "value", "until": time.Now().UnixMilli()},
		)
	})
}

func TestStoredFormatOfMarks(t *testing.T) {
	table := stored.NewTable(t)
	o, _ := installedOn(t, table)
	published := &o.Alerts.events.published
	published.set(t.Context())
	o.probeTable(t.Context())
	table.Want(
		stored.Item{"pk": "ALERT#solotick-observer#published", "sk": "value", "value": "true"},
		stored.Item{"pk": "ALERT#solotick-observer#discovery#probe", "sk": "value", "value": "true"},
	)
	if published.absent(t.Context()) {
		t.Error("the observer does not find the mark of a published event")
	}

	stored.Values(t, map[string]string{"the observer is not allowed to invoke ": deniedPrefix})
}

func TestStoredFormatOfSubscriptionTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const key = "ALERT#solotick-observer#subscription"
		first := stored.Item{"pk": key, "sk": "first", "until": 946684800000}

		written := stored.NewTable(t)
		o, _ := installedOn(t, written)
		if due, err := o.email.isDue(t.Context()); due || err != nil {
			t.Errorf("without items: got %t, %v, want no check", due, err)
		}
		written.Want(stored.Item{"pk": key, "sk": "day", "until": 946770900000}, first)

		o, _ = installedOn(t, stored.NewTable(t, stored.Item{"pk": key, "sk": "day", "until": 946684800000}, first))
		if due, err := o.email.isDue(t.Context()); !due || err != nil {
			t.Errorf("after the day's turn: got %t, %v, want a check", due, err)
		}
	})
}
