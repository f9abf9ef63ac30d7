package records

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// migration is an hourly plain function that has completed 09:00. Only its item #missed has the failed
// ticks of 02:00 to 04:00.
type migration struct {
	*testing.T
	store *Store
	db    *dynamotest.DB
	input health.Input
}

func newMigration(t *testing.T) migration {
	t.Helper()
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "cron(0 * * * ? *)"}, Function: "export" + trigger.LocalAlias})
	lock := control.State{Exists: true, Tick: hour(9)}
	watched := health.Watched(j, history.Watched{}, lock, hour(0))

	m := migration{T: t, input: health.Input{Job: j, Lock: lock, Watched: watched, Now: hour(9)}}
	m.store, m.db = newStore(t)
	m.writeEarlier("")
	return m
}

// writeEarlier stores the three ticks in #missed, with further JSON fields.
func (m migration) writeEarlier(fields string) {
	m.Helper()
	const format = `{"schedule":"cron(0 * * * ? *) ","missed":[{"first":%d,"last":%d,"cause":"failed"}]%s}`
	record := fmt.Sprintf(format, hour(2).UnixMilli(), hour(4).UnixMilli(), fields)
	must(m.T, m.store.replace(m.Context(), "export", earlierSort, m.read().EarlierFormat, record))
}

func (m migration) read() health.EncodedLedger {
	m.Helper()
	l, err := m.store.Ledger(m.Context(), "export", true)
	must(m.T, err)
	return l
}

// check updates the ledger like a full check that has read it as stored.
func (m migration) check(stored health.EncodedLedger) error {
	in := m.input
	in.Evidence = &health.StoredEvidence{Ledger: stored}
	report := health.Assess(in)
	return m.store.UpdateLedger(m.Context(), "export", stored, func(l health.EncodedLedger) health.EncodedLedger {
		return report.LedgerAfterCheck(l, nil)
	})
}

// rerun is like check, for the event of a completed rerun.
func (m migration) rerun(stored health.EncodedLedger, tick int) error {
	e, _ := health.LedgerEventOf(events.RunEnded{Header: events.Header{Job: "export", Tick: hour(tick)}, Forced: true, Marked: true})
	return m.store.UpdateLedger(m.Context(), "export", stored, func(l health.EncodedLedger) health.EncodedLedger {
		return e.Apply(l, m.input.Watched, health.Records{}, hour(9))
	})
}

// wantMissed checks that a reader finds exactly the ticks of a range of hours.
func (m migration) wantMissed(first, last int) {
	m.Helper()
	in := m.input
	in.Evidence = m.store.Read(m.Context(), in)
	must(m.T, in.Evidence.MissedUnread)

	got := health.Assess(in).Missed
	if len(got) != 1 || !got[0].First.Equal(hour(first)) || !got[0].Last.Equal(hour(last)) {
		m.Errorf("got the missed ticks %v, want the hours %d to %d", got, first, last)
	}
}

func (m migration) wantEmptied() {
	m.Helper()
	if got := m.read().EarlierFormat; got != "" {
		m.Errorf("#missed still has %s", got)
	}
}

func aboutItem(sort string) func(dynamotest.FaultRequest) bool {
	return func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte(sort)) }
}

func TestEarlierFormatIsMergedOnce(t *testing.T) {
	m := newMigration(t)
	m.wantMissed(2, 4)

	must(t, m.check(m.read()))
	m.wantEmptied()
	m.wantMissed(2, 4)

	m.db.Inject(dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultError, Code: "UnexpectedWrite", Count: -1, Match: aboutItem(earlierSort)})
	must(t, m.rerun(m.read(), 2))
	m.wantMissed(3, 4)
}

func TestMigrationSurvivesFailedWrite(t *testing.T) {
	for _, sort := range []string{ledgerSort, earlierSort} {
		t.Run(sort, func(t *testing.T) {
			m := newMigration(t)
			allow := m.db.Inject(dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1, Match: aboutItem(sort)})
			if err := m.check(m.read()); err == nil {
				t.Error("the failed write returned no error")
			}
			m.wantMissed(2, 4)

			allow()
			must(t, m.rerun(m.read(), 2))
			m.wantEmptied()
			m.wantMissed(3, 4)
		})
	}
}

func TestObserverWithOlderReadRestoresNoTick(t *testing.T) {
	m := newMigration(t)
	older := m.read()
	must(t, m.rerun(m.read(), 2))

	must(t, m.rerun(older, 4))
	m.wantEmptied()
	m.wantMissed(3, 3)
}

func TestMigrationKeepsConcurrentChangeOfEarlierFormat(t *testing.T) {
	m := newMigration(t)
	older := m.read()
	m.writeEarlier(fmt.Sprintf(`,"completed":[%d]`, hour(2).UnixMilli()))

	must(t, m.check(older))
	m.wantEmptied()
	m.wantMissed(3, 4)
}

func TestReaderFindsTicksDuringMigration(t *testing.T) {
	for _, sort := range []string{earlierSort, ledgerSort} {
		t.Run("before the read of "+sort, func(t *testing.T) {
			m := newMigration(t)
			stored := m.read()
			var once sync.Once
			migrate := func(stack *middleware.Stack) error {
				return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Migrate", func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
					if get, isGet := in.Parameters.(*dynamodb.GetItemInput); isGet && reflect.DeepEqual(get.Key, m.store.key("export", sort)) {
						once.Do(func() { must(t, m.check(stored)) }) //nolint:contextcheck // the observer is not part of this request
					}
					return next.HandleInitialize(ctx, in)
				}), middleware.Before)
			}

			reader := m
			var err error
			reader.store, err = New(m.db.Client(dynamodb.WithAPIOptions(migrate)), m.store.table)
			must(t, err)

			reader.wantMissed(2, 4)
			m.wantEmptied()
		})
	}
}

// During an upgrade, the previous observer can still store a copy, which can be older than the ledger.
func TestLateCopyRestoresNoTick(t *testing.T) {
	m := newMigration(t)
	must(t, m.rerun(m.read(), 2))

	m.writeEarlier(`,"copy":true`)
	m.wantMissed(3, 4)

	must(t, m.check(m.read()))
	m.wantEmptied()
	m.wantMissed(3, 4)
}
