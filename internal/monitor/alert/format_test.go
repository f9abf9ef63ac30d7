package alert

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/repo/stored"
)

// The format test of package overdue has all fields of the job.
const recordLiteral = `{
	"job": {"job": "report", "schedule": "rate(1 hour)"}, "state": "failing", "reason": "timeout",
	"last_run": 1, "last_tick": 2, "quiet_since": 3, "recovered": 4, "rerun": true, "off": true, "mixed_outage": true,
	"skipped": 5, "skipped_through": 6, "skipped_keys": "xsHJqchUPx4", "skips_reported": 7, "skipped_again": 8,
	"undone": 9, "ignored": 10, "gap": 11, "restarted": 29, "unrepaired": 30, "gap_reported": 12, "missed": 13, "missed_reported": 14,
	"cause": 15, "cause_tick": 16, "paused": 17, "blocked": 18, "spared": 19, "waiting": 20,
	"remind_at": 26, "relapsed": 27, "wait_reported": 28, "closed": 21, "trigger": "rule/hourly", "ends": 22, "seen": 23, "lost_at": 24, "outside_since": 25
}`

func storeOf(table stored.Table) Store {
	return Store{Table: ownitems.Table{Client: table.Client, Name: stored.TableName, PartitionKey: "pk", SortKey: "sk"}, Scope: "observer"}
}

func TestStoredFormatOfRecord(t *testing.T) {
	want := stored.JSON[Record](t, recordLiteral)
	literal := stored.Item{"pk": "ALERT#observer", "sk": "report", "record": stored.Compact(t, recordLiteral)}
	stored.Values(t, map[string]State{
		"": Healthy, "failing": Failing, "overdue": Overdue, "disabled": Disabled, "bypassed": Bypassed, "disappeared": Disappeared,
	})

	written := stored.NewTable(t)
	if err := storeOf(written).Save(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	written.Want(literal)

	if got, err := storeOf(stored.NewTable(t, literal)).Load(t.Context()); err != nil || got["report"] != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestStoredFormatOfIncident(t *testing.T) {
	incident := func(version string) string {
		return `{
			"record": ` + recordLiteral + `, "function": "f", "open": true,
			"unsent": [{
				"action": "trigger", "key": "k", "job": "report", "function": "f", "account": "123456789012", "region": "us-east-1",
				"state": "failing", "cause": "timeout", "tag": "billing", "at": "2030-01-01T00:00:00Z",
				"command": "solotick why", "summary": "report is failing", "runbook": "url"
			}],
			"last": "68f0f508e1767db6f8dd40aa049447ad", "tag": "billing", "changed": 1, "hold": 2, "tag_failed": 3, "version": "` + version + `"
		}`
	}
	item := func(version string) stored.Item {
		return stored.Item{"pk": "ALERT#observer#incidents", "sk": "report", "record": stored.Compact(t, incident(version)), "version": version}
	}
	want := stored.JSON[Incident](t, incident("old"))
	stored.Values(t, map[string]string{
		"trigger": Trigger, "resolve": Resolve, "notice": Notice,
		want.Last: Update{Before: want.Record, After: want.Record}.changeID(),
	})

	table := stored.NewTable(t, item("old"))
	incidents := storeOf(table).Incidents()
	if got, err := incidents.Load(t.Context()); err != nil || !reflect.DeepEqual(got["report"], want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}

	// The first write has no version, so it conflicts and reads the stored incident.
	if err := incidents.Change(t.Context(), "report", Incident{}, func(in Incident) (Incident, bool) { return in, true }); err != nil {
		t.Fatal(err)
	}
	want.Version = table.Text("ALERT#observer#incidents", "report", "version")
	table.Want(item(want.Version))

	if err := incidents.Delete(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	table.Want()
}

func TestStoredFormatOfTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := stored.NewTable(t)
		s := storeOf(table)
		turn := func(pk string, length time.Duration) stored.Item {
			return stored.Item{"pk": pk, "sk": "writer", "until": time.Now().Add(length).UnixMilli()}
		}

		err := s.Incidents().Exclusively(t.Context(), func(context.Context) error {
			table.Want(turn("ALERT#observer#incidents#writer", maxTurn))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		if err := s.Exclusively(t.Context(), func(context.Context) (sent bool, _ error) { return true, nil }); err != nil {
			t.Fatal(err)
		}
		table.Want(turn("ALERT#observer#writer", Cooldown))
	})
}
