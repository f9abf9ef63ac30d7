package sqlfence_test

import (
	"encoding/json"
	"flag"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var record = flag.String("record", "", "first record the working tree's progress in testdata as this `release`")

// storedProgress is what a release stored for a tick that failed at failedPage. Never edit a recording.
type storedProgress struct {
	Locks []json.RawMessage `json:"locks"`
	SQL   []string          `json:"sql"` // statements that restore the table solotick_progress
}

const (
	failedPage = 4
	lockTable  = "locks"
)

func TestSQLPagesResumesStoredProgress(t *testing.T) {
	if *record != "" {
		withCounter(t, counter.record)
	}

	files, err := filepath.Glob("testdata/progress-*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			withCounter(t, func(c counter) { c.resume(file) })
		})
	}
}

// resume restores a recording. The tick must then write only the remaining pages.
func (c counter) resume(file string) {
	var stored storedProgress
	text, err := os.ReadFile(file)
	c.must(err)
	c.must(json.Unmarshal(text, &stored))
	for _, item := range stored.Locks {
		c.request("PutItem", `,"Item":`+string(item))
	}
	execute(c.T, c.db, strings.Join(stored.SQL, ";"))
	time.Sleep(time.Until(firstTick.Add(time.Minute)))

	if e := c.Deliver(billing, c.failingAt(-1), singletontest.At(firstTick)); e.Result.Outcome != singleton.Completed {
		c.T.Fatalf("got %+v, %v; want a completed tick", e.Result, e.Err)
	}

	c.wantWritten("456789")
}

func (c counter) record() {
	c.run(billing, failedPage)

	var table struct{ Items []json.RawMessage }
	c.must(json.Unmarshal(c.request("Scan", ""), &table))

	row := c.text(`SELECT group_concat('quote(' || name || ')', ' || '', '' || ') FROM pragma_table_info('solotick_progress')`)
	text, err := json.MarshalIndent(storedProgress{Locks: table.Items, SQL: []string{
		c.text("SELECT sql FROM sqlite_schema WHERE name = 'solotick_progress'"),
		c.text("SELECT 'INSERT INTO solotick_progress VALUES ' || group_concat('(' || " + row + " || ')', ', ') FROM solotick_progress"),
	}}, "", " ")
	c.must(err)
	c.must(os.WriteFile("testdata/progress-"+*record+".json", append(text, '\n'), 0o600))
}

// request sends raw DynamoDB JSON for the lock table, so that recordings do not depend on an encoder.
func (c counter) request(operation, fields string) []byte {
	r := httptest.NewRequestWithContext(c.T.Context(), http.MethodPost, "/", strings.NewReader(`{"TableName":"`+lockTable+`"`+fields+"}"))
	r.Header.Set("X-Amz-Target", "DynamoDB_20120810."+operation)
	response := httptest.NewRecorder()

	c.DB.ServeHTTP(response, r)
	if response.Code != http.StatusOK {
		c.T.Fatalf("%s: %s", operation, response.Body)
	}
	return response.Body.Bytes()
}

// text returns a query's only value.
func (c counter) text(query string) (value string) {
	c.must(c.db.QueryRowContext(c.T.Context(), query).Scan(&value))
	return value
}
