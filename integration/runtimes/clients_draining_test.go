//go:build runtimes

package runtimes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The rows' keys differ only in the middle, which an error omits.
func TestHandlerThatRemovesItsItemsIsFailing(t *testing.T) {
	t.Parallel()
	mail, err := catalog.FromEntry(overdue.NewJob(job.Spec{Name: "mail", Schedule: "rate(5 days)", Timeout: time.Minute, FinishWithin: time.Hour}, 0, false))
	if err != nil {
		t.Fatal(err)
	}

	for _, fault := range []string{"skip", "error"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			forEachClient(t, func(j *clientJob) {
				pending := j.TempDir()
				for i := range 20 {
					j.must(os.WriteFile(filepath.Join(pending, fmt.Sprintf("incoming-customer-%04d-orders-export.csv", i)), nil, 0o600))
				}

				l := language{dir: "testdata", handler: "draining.handler"}
				l.command = append(strings.Fields(j.language.runtime), l.handler)
				f := function(j.T, l, time.Minute, append(j.layer, "PENDING="+pending, "PYTHONDONTWRITEBYTECODE=1",
					describe.Continuations+"=true", describe.Spec+`={"name": "mail", "schedule": "rate(5 days)", "finishWithin": "1h"}`)...)

				for range 4 { // the first run makes progress, because it names its item
					if result := f.Invoke(wrappertest.Tick(1, fault, "")); result.ErrorMessage == "" {
						j.Fatalf("the run did not fail: %s", result.Payload)
					}
				}

				locks, err := lockkit.New(f.DB.Client(), wrappertest.Table)
				j.must(err)
				state, err := control.New(locks).Look(j.Context(), "mail")
				j.must(err)
				if report := health.Assess(health.Input{Job: mail, Lock: state, Now: time.Now()}); report.Failure == "" {
					j.Errorf("the job is not failing: it has %d attempts without progress", state.Chain.Attempts)
				}
			})
		})
	}
}
