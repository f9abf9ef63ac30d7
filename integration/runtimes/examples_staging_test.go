//go:build runtimes

package runtimes

import (
	"database/sql"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/lockkit/singleton"
)

// supplier lists the products a to h, three on each page. A POST gives b, e and h their missing prices,
// and raises every price from 1 to 10.
type supplier struct{ complete atomic.Bool }

func (s *supplier) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		s.complete.Store(true)
		return
	}
	products := []map[string]any{}
	for i, id := range "abcdefgh" {
		product := map[string]any{"id": string(id), "cents": 1}
		if s.complete.Load() {
			product["cents"] = 10
		} else if i%3 == 1 {
			product["cents"] = nil
		}
		if string(id) > r.FormValue("after") {
			products = append(products, product)
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"products": products[:min(len(products), 3)], "more": len(products) > 3}) // the job reports a broken response
}

// newStagingJob returns the staging example with its tables and its supplier.
func newStagingJob(t *testing.T) (j *clientJob, db *sql.DB, env []string) {
	t.Helper()
	j = newPythonJob(t)
	j.useProject()
	source, err := os.ReadFile(filepath.Join(j.project, "staging.py"))
	j.must(err)
	db, database := j.billingDatabase(string(source))
	j.execute(db, regexp.MustCompile(`CREATE TABLE prices .*`).FindString(string(source)))
	server := httptest.NewServer(&supplier{})
	t.Cleanup(server.Close)
	return j, db, []string{database, "SUPPLIER_URL=" + server.URL}
}

func (j *clientJob) execute(db *sql.DB, statement string) {
	j.Helper()
	_, err := db.ExecContext(j.Context(), statement)
	j.must(err)
}

// wantPrices compares each tick's published products, and the sum of their prices.
func (j *clientJob) wantPrices(db *sql.DB, want string) {
	j.Helper()
	var got string
	j.must(db.QueryRowContext(j.Context(), `SELECT coalesce(string_agg(list, ', ' ORDER BY tick), '')
		FROM (SELECT tick, string_agg(product, '' ORDER BY product) || ' ' || sum(cents) AS list FROM prices GROUP BY tick) lists`).Scan(&got))
	if got != want {
		j.Errorf("published %q, want %q", got, want)
	}
}

func TestStagingExamplePublishesEveryRowAfterKillAndError(t *testing.T) {
	t.Parallel()
	j, db, env := newStagingJob(t)
	source, err := os.ReadFile(filepath.Join(j.project, "staging.py"))
	j.must(err)
	j.addModule("killed", string(source), "  # an item can repeat", "; product['id'] == 'd' and os.kill(os.getpid(), 9)  # an item can repeat")
	j.expect("killed", env, singleton.Failed)
	j.execute(db, "ALTER TABLE prices RENAME TO missing")
	j.expect("staging", env, singleton.Failed)
	j.execute(db, "ALTER TABLE missing RENAME TO prices")
	j.expect("staging", env, singleton.Completed)
	j.wantPrices(db, "acdfg 5")
}

// A later tick runs before the operator retries the first tick's skipped items.
func TestStagingExamplePublishesWholeListAfterRetryOfPartitions(t *testing.T) {
	t.Parallel()
	j, db, env := newStagingJob(t)
	first := time.Now().UTC().Add(-2 * time.Minute).Truncate(time.Minute)
	script := `set -e
first=` + first.Format(time.RFC3339) + `
solotick run staging --tick "$first"
python -c 'import os, urllib.request; urllib.request.urlopen(os.environ["SUPPLIER_URL"], b"")'
solotick run staging --tick now
solotick run staging --tick "$first" --skipped --yes`
	j.must(os.WriteFile(filepath.Join(j.project, "script"), []byte(script), 0o600))
	p := newSAMProject(t, nil)
	p.dir = j.project
	_, log := p.shell(shell.Line("solotick", "up", "--listen", "127.0.0.1:0", "--off", "all", "--keep-event", "--command", "staging="+j.language.runtime+" staging.handler",
		"--env", env[0], "--env", env[1], "--env", "PYTHONPATH="+filepath.Join(os.Getenv("RUNTIME_LIBRARIES"), "python"),
		"--env", `SOLOTICK_SPEC={"finishWithin": "6h", "partitions": 4}`, "--env", "SOLOTICK_PARTITIONED=true", "--env", "SOLOTICK_FINAL=true",
		"--", "sh", "script"), true)
	if j.wantPrices(db, "abcdefgh 35, abcdefgh 80"); t.Failed() {
		t.Log(log)
	}
}
