//go:build runtimes

package runtimes

import (
	"database/sql"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/jmoiron/sqlx"

	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/locktest"
)

// pastHours is a schedule whose missed ticks span midnight.
var pastHours = sequence.Every(time.Hour, time.Date(2025, 1, 1, 22, 0, 0, 0, time.UTC))

// pythonTime is the layout of str(run.tick).
const pythonTime = "2006-01-02 15:04:05-07:00"

// checkTicksOf returns a check that a query lists the tick of each run.
func (j *clientJob) checkTicksOf(db *sql.DB, query string) func(sequence.State) error {
	return func(s sequence.State) error {
		var ticks []time.Time
		j.must(sqlx.NewDb(db, "postgres").SelectContext(j.Context(), &ticks, query))
		return s.CheckTicks(ticks)
	}
}

// checkNumbers compares a numeric attribute of all items in a table, by ID.
func (j *clientJob) checkNumbers(table, attribute string, want map[string]string) error {
	found, err := j.Client().Scan(j.Context(), &dynamodb.ScanInput{TableName: &table})
	j.must(err)

	got := map[string]string{}
	for _, item := range found.Items {
		got[item["id"].(*types.AttributeValueMemberS).Value] = item[attribute].(*types.AttributeValueMemberN).Value
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("%s has %v, want %v", table, got, want)
	}
	return nil
}

// Sample: examples/python/postgres.py.
// Sample: examples/node/postgres.mjs.
func TestPostgresRecipeWritesOneStatementPerRunThroughSequence(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.useProject()
		recipe, err := os.ReadFile(filepath.Join(j.project, "postgres"+j.language.suffix))
		j.must(err)
		db, variable := j.billingDatabase(string(recipe))

		j.must(sequence.Run(sequence.Sample{
			Schedule: pastHours,
			Deliver:  j.deliverTo("postgres", variable),
			Check:    j.checkTicksOf(db, "SELECT tick FROM statements GROUP BY tick HAVING count(*) = 250 AND every(balance = 100)"),
		}))
	})
}

// Sample: examples/python/staging.py.
func TestStagingExamplePublishesOneListPerRunThroughSequence(t *testing.T) {
	t.Parallel()
	j, db, env := newStagingJob(t)
	j.must(sequence.Run(sequence.Sample{
		Schedule: pastHours,
		Deliver:  j.deliverTo("staging", env...),
		Check:    j.checkTicksOf(db, "SELECT tick FROM prices GROUP BY tick HAVING string_agg(product, '' ORDER BY product) = 'acdfg'"),
	}))
}

// Sample: docs/long-jobs.md#finish-every-tick.
func TestGuidePythonSampleWritesOneStatementPerRunThroughSequence(t *testing.T) {
	t.Parallel()
	j := newStatementJob(t)
	j.addModule("reports", "def publish_report(tick): pass")

	check := func(s sequence.State) error {
		want := map[string]string{}
		for _, tick := range s.Ticks {
			for customer := range 200 {
				want[fmt.Sprintf("%d/%s", customer, tick.Format(pythonTime))] = "9.5"
			}
		}
		return j.checkNumbers("statements", "balance", want)
	}
	j.must(sequence.Run(sequence.Sample{Schedule: pastHours, Deliver: j.deliverTo("app"), Check: check}))
}

// Sample: docs/first-function.md#make-it-a-long-job.
func TestTutorialCountsPagesThroughSequence(t *testing.T) {
	t.Parallel()
	j := newPythonJob(t)
	j.useProject()
	j.addModule("app", readme.Block(t, "../../docs/first-function.md", "file: long job/src/app.py"))
	j.must(locktest.CreateTable(t.Context(), j.Client(), "totals", "id", ""))

	check := func(s sequence.State) error {
		want := map[string]string{}
		for _, tick := range s.Ticks {
			want[tick.Format(pythonTime)] = "3"
		}
		if s.Step == sequence.ForcedRerun || s.Step == sequence.NextTick {
			want[pastHours(3).Format(pythonTime)] = "6"
		}
		return j.checkNumbers("totals", "pages", want)
	}
	j.must(sequence.Run(sequence.Sample{Schedule: pastHours, Deliver: j.deliverTo("app", "TABLE=totals"), Check: check}))
}
