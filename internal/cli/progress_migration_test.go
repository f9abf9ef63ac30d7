package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// migrateToEmptyTable moves the test stack's jobs to a new lock table. The previous table becomes
// the lock table of a second stack, named "old".
func (w *world) migrateToEmptyTable() {
	w.Helper()
	const table = "new-locks"
	if err := dynamotest.CreateTable(w.Context(), w.DB.Client(), table, "pk", "sk"); err != nil {
		w.Fatal(err)
	}
	locks, err := lockkit.New(w.DB.Client(), table)
	if err != nil {
		w.Fatal(err)
	}
	oldManifest := w.Manifest
	oldStack := &cloud.Account{Stack: "old", Manifest: func() manifest.Manifest { return oldManifest }}
	w.Locks, w.Manifest.Table.Name = locks, table

	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			w.Error(err)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(manifest.Path("old"))) {
			oldStack.ServeHTTP(rw, r)
			return
		}
		w.account.ServeHTTP(rw, r)
	}))
	w.Cleanup(server.Close)
	w.Setenv("AWS_ENDPOINT_URL", server.URL)
	w.env["AWS_ENDPOINT_URL"] = server.URL
}

func TestProgressFromStackCopiesTickAndCursor(t *testing.T) {
	b := stuckBilling(t)
	b.fixed = true
	b.migrateToEmptyTable()
	const migrate = "progress report --start-from report --from-stack old --reason migration --yes"
	b.want(exitOK, migrate)

	b.want(exitFailed, "run report --json --tick "+b.at(-1), `"outcome":"duplicate"`)
	b.want(exitOK, "run report --json --tick "+b.at(0), `"since":"`+b.at(-1))
	b.wantCharged("row-a", "row-b", "row-c")

	b.want(exitOK, "--stack old status report --json", `"cursor": "row-a"`, `"done_tick": "`+b.at(-1))
	b.want(exitCannotRun, migrate, "already has progress") // a second copy would overwrite the new progress
}

func TestProgressFromStackCanBeUndone(t *testing.T) {
	b := stuckBilling(t)
	b.fixed = true
	b.migrateToEmptyTable()
	b.want(exitOK, "--stack old pause report --reason migration")
	b.want(exitOK, "progress report --start-from report --from-stack old --reason migration --yes", "--reason restore")
	b.want(exitOK, "run report --tick "+b.at(0))
	b.want(exitOK, "pause report --reason undo")

	undo := "progress report --start-from report --reason rename --from-stack " + b.account.Cloud.Stack
	b.want(exitCannotRun, "--stack old run report --from "+b.at(-1), undo)
	b.want(exitOK, "--stack old "+undo+" --yes")

	b.want(exitOK, "--stack old status report --json", `"done_tick": "`+b.at(0))
	b.want(exitCannotRun, "run report --from "+b.at(-1), "--from-stack old")
}

func TestProgressFromStackRejectsInvalidSource(t *testing.T) {
	b := stuckBilling(t)
	b.migrateToEmptyTable()
	const progress = "progress report --reason migration --yes "
	for args, values := range map[string][]string{
		"--skip --from-stack old":                  {"--from-stack", "--start-from"},
		"--start-from report --from-stack missing": {"--from-stack", `"missing"`},
		"--start-from missing --from-stack old":    {`"missing"`},
		"--start-from report":                      {`"report"`, "new-locks"},
	} {
		b.want(exitCannotRun, progress+args, values...)
	}
	b.simulateHolder("report", "host", sweeper.Lease, 0) // the job is running in the old stack
	b.want(exitCannotRun, progress+"--start-from report --from-stack old", "running")

	key, err := b.Locks.Key("report")
	if err != nil {
		t.Fatal(err)
	}
	if item := b.DB.Item(b.Locks.Table(), key); len(item) > 0 {
		t.Errorf("got lock item %v in the new table, want none", item)
	}
}
