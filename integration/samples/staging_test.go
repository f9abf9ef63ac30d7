package samples

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver, in pure Go

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// priceList is a supplier whose products are single letters, and a database with the sample's tables.
type priceList struct {
	db       *sql.DB
	spec     job.Spec
	products string
	unpriced string // the products that are skipped
	cents    int64
}

func newPriceList(partitions int, products string) *priceList {
	l := &priceList{spec: hourly, products: products, cents: 1}
	l.spec.Partitions = partitions
	return l
}

func (l *priceList) Products(_ context.Context, after string) ([]string, bool, error) {
	rest := slices.DeleteFunc(strings.Split(l.products, ""), func(product string) bool { return product <= after })
	return rest[:min(len(rest), 3)], len(rest) > 3, nil
}

func (l *priceList) Price(_ context.Context, product string) (int64, error) {
	if strings.Contains(l.unpriced, product) {
		return 0, solotick.Skip(errors.New("no price"))
	}
	return l.cents, nil
}

func (l *priceList) program(*singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error { return importPrices(ctx, run, l.db, l) }
}

// options create the tables, and set the final handler of a job with partitions.
func (l *priceList) options() []singletontest.Option {
	options := []singletontest.Option{singletontest.Setup(l.createTables)}
	if l.spec.Partitions > 0 {
		options = append(options, singletontest.Final(l.program))
	}
	return options
}

func (l *priceList) createTables(w *singletontest.World) {
	db, err := sql.Open("sqlite", "file:"+filepath.Join(w.T.TempDir(), "prices.db")+"?_pragma=synchronous(OFF)&_pragma=journal_mode(MEMORY)")
	must(w.T, err)
	w.T.Cleanup(func() { _ = db.Close() })
	db.SetMaxOpenConns(1) // SQLite allows one writer
	l.db = db
	for _, statement := range regexp.MustCompile(`CREATE TABLE .*`).FindAllString(read(w.T, "staging.go"), -1) {
		l.execute(w, statement)
	}
}

func (l *priceList) execute(w *singletontest.World, statement string) {
	w.T.Helper()
	_, err := l.db.ExecContext(w.T.Context(), statement)
	must(w.T, err)
}

// check compares the tick's published products, and the sum of their prices.
func (l *priceList) check(w *singletontest.World, tick time.Time, want string) error {
	var got string
	err := l.db.QueryRowContext(w.T.Context(), "SELECT coalesce(group_concat(product, '' ORDER BY product) || ' ' || sum(cents), '') FROM prices WHERE tick = $1", tick).Scan(&got)
	if err == nil && got != want {
		err = fmt.Errorf("tick %s published %q, want %q", tick, got, want)
	}
	return err
}

// retrySkipped does what `solotick run --skipped` does.
func (l *priceList) retrySkipped(w *singletontest.World, id string) {
	w.T.Helper()
	locks, err := lockkit.New(w.Client(), "locks")
	must(w.T, err)
	controls := control.New(locks)
	state, err := controls.Look(w.T.Context(), l.spec.Name)
	must(w.T, err)
	id = itemloop.RetryPrefix + id
	must(w.T, controls.SelectSkipped(w.T.Context(), state, id, state.Skipped))
	l.rerun(w, id)
}

func (l *priceList) rerun(w *singletontest.World, id string) {
	w.T.Helper()
	wantOutcome(w.T, w.Deliver(l.spec, l.program, events.Tick{Time: tick, Source: events.KindManual, Force: true, Rerun: id}), singleton.Completed)
}

func TestStagingSampleSurvivesEveryCrash(t *testing.T) {
	t.Parallel()
	l := newPriceList(0, "ab")
	singletontest.CrashEverywhere(t, l.spec, l.program, func(w *singletontest.World) error {
		return l.check(w, w.Completed(l.spec.Name), "ab 2")
	}, l.options()...)
}

func TestStagingSamplePublishesEveryRowAfterPublishingFailed(t *testing.T) {
	for _, products := range []string{"a", "abcdefgh"} {
		l := newPriceList(0, products)
		singletontest.Test(t, func(w *singletontest.World) {
			l.execute(w, "ALTER TABLE prices RENAME TO missing")
			wantOutcome(w.T, w.Deliver(l.spec, l.program, singletontest.At(tick)), singleton.Failed)
			l.execute(w, "ALTER TABLE missing RENAME TO prices")
			l.cents = 100 // shows a repeated loop
			w.Finish(l.spec, l.program, singletontest.At(tick))
			must(w.T, l.check(w, tick, fmt.Sprint(products, " ", len(products))))
		}, l.options()...)
	}
}

func TestStagingSamplePublishesWholeListAfterEachRerun(t *testing.T) {
	for _, partitions := range []int{0, 4} {
		l, later := newPriceList(partitions, "abcdefgh"), tick.Add(time.Hour)
		singletontest.Test(t, func(w *singletontest.World) {
			l.unpriced = "beh"
			w.Finish(l.spec, l.program, singletontest.At(tick))
			must(w.T, l.check(w, tick, "acdfg 5"))

			l.unpriced, l.cents = "", 10
			w.Finish(l.spec, l.program, singletontest.At(later))
			l.retrySkipped(w, "first")
			must(w.T, l.check(w, tick, "abcdefgh 35"))

			l.products, l.unpriced, l.cents = "bcdefgh", "c", 100
			l.rerun(w, "forced")
			must(w.T, l.check(w, tick, "bdefgh 600"))

			l.unpriced = ""
			l.retrySkipped(w, "second")
			must(w.T, l.check(w, tick, "bcdefgh 700"))
			must(w.T, l.check(w, later, "abcdefgh 80"))
		}, l.options()...)
	}
}

// Sample: integration/samples/staging.go.
func TestStagingSamplePublishesOneListPerRunThroughSequence(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		l := newPriceList(partitions, "abcd")
		singletontest.Test(t, func(w *singletontest.World) {
			must(w.T, sequence.Run(sequence.Sample{
				Schedule: everyHour,
				Deliver:  sequence.InWorld(w, l.spec, l.program),
				Check: func(s sequence.State) (err error) {
					for _, tick := range s.Ticks {
						err = errors.Join(err, l.check(w, tick, "abcd 4"))
					}
					return err
				},
			}))
		}, l.options()...)
	}
}
