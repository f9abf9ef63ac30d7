//go:build runtimes

package runtimes

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit"
)

// The emulator does not repeat a failed initialization for the same event, so the test sends the event again.
func TestRIEImportErrorPages(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		dir, err := filepath.Abs(s.dir)
		if err != nil {
			s.Fatal(err)
		}
		command := slices.Concat([]string{built.wrapper}, s.command[:len(s.command)-1], []string{s.missing})
		r := startRIE(s.T, dir, 15*time.Minute, command, "LAMBDA_TASK_ROOT="+dir, "TMPDIR="+s.TempDir(),
			"AWS_LAMBDA_INITIALIZATION_TYPE=on-demand", "AWS_EXECUTION_ENV=AWS_Lambda_test")

		due := time.Now().UTC().Truncate(time.Minute)
		scheduled := fmt.Sprintf(`{"tick": %q, "execution_id": "e1", "attempt": "1"}`, due.Format(time.RFC3339))
		first := r.send(scheduled)
		if first.ErrorType != s.importError {
			s.Fatalf("got %s, want %s", first.body, s.importError)
		}

		for _, event := range []string{scheduled, `{"httpMethod": "GET"}`} {
			if got := r.send(event); !bytes.Equal(got.body, first.body) {
				s.Errorf("%s: got %s, want %s", event, got.body, first.body)
			}
		}

		locks, err := r.db.Client().Scan(s.Context(), &dynamodb.ScanInput{TableName: new(wrappertest.Table)})
		r.must(err)
		if len(locks.Items) != 1 {
			s.Fatalf("the table has %d locks, want 1", len(locks.Items))
		}
		wantPage(s.T, locks.Items[0], due, s.importError)
	})
}

// wantPage shows the lock of a daily job to the observer, in virtual time. It expects a page with the cause
// before the grace period of an undelivered tick has passed.
func wantPage(t *testing.T, lock lockkit.Item, due time.Time, cause string) {
	t.Helper()
	failed := time.Now().UTC()
	simulation.Run(t, simulation.Options{Start: due.Add(-time.Hour)}, func(s *simulation.Installation) {
		s.DropTicks = true
		s.Deploy(&simulation.Function{Name: "export", Timeout: 15 * time.Minute, Schedule: due.Format("cron(4 15 * * ? *)")})
		s.Until(failed)

		maps.Copy(lock, simulation.LockKey(s.Job("export").Spec.Name))
		_, err := s.DB.Client().PutItem(s.Context(), &dynamodb.PutItemInput{TableName: new(installation.Name), Item: lock})
		s.Must(err)
		s.Pass(20 * time.Minute)

		if text := s.WantMessages("export is failing"); !strings.Contains(text, cause) {
			s.Errorf("the page does not name %s:\n%s", cause, text)
		}
		if open := s.OpenIncidents(); len(open) != 1 {
			s.Errorf("%d incidents are open, want 1", len(open))
		}
	})
}
