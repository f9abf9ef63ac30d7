//go:build runtimes

package runtimes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// With SOLOTICK_FENCE set, the wrapper adds the lease condition check to a function's writes.
func TestFenceVariableFencesWrites(t *testing.T) {
	for _, l := range sdks(t) {
		for fence, want := range map[string]string{"": "PutItem", "dynamodb": "TransactWriteItems"} {
			t.Run(l.name+" "+want, func(t *testing.T) {
				t.Parallel()
				f := wrappertest.NewSandboxed(t, lambda.Function{
					Bootstrap: built.wrapper, Args: append(strings.Fields(l.runtime), "bill.handler"),
					Root: filepath.Dir(l.script(t, "bill")), Handler: "bill.handler", Timeout: time.Minute,
					Env: map[string]string{"SOLOTICK_SPEC": `{"name": "bills", "schedule": "rate(1 hour)", "lease": "5s"}`, "SOLOTICK_FENCE": fence},
				})
				if err := locktest.CreateTable(t.Context(), f.DB.Client(), "bills", "id", ""); err != nil {
					t.Fatal(err)
				}
				f.MustSucceed(wrappertest.Tick(1, "", `"customer": "anna"`), singleton.Completed)
				if (database{DB: f.DB}).bill("anna") == nil {
					t.Error("nothing was written")
				}
				if sent := f.DB.Requests(); !slices.ContainsFunc(sent, func(r locktest.Request) bool { return r.Operation == want }) {
					t.Errorf("no %s among %v", want, sent)
				}
			})
		}
	}
}
