package status

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestStatusListsLargeThrottledAccount(t *testing.T) {
	slow.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		a, db := accounttest.Large(), dynamotest.New()
		a.DB = db
		a.Cloud.Stack, a.Cloud.Manifest = installation.Name, func() manifest.Manifest {
			return manifest.Manifest{Table: manifest.Table{Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}}
		}
		c, err := operator.OpenStack(t.Context(), connect.Access{Resolved: new(a.Config())}, installation.Name, "test")
		if err := errors.Join(err, dynamotest.CreateTable(t.Context(), db.Client(), installation.Name, "pk", "sk")); err != nil {
			t.Fatal(err)
		}
		jobs, err := c.Discover(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all, warnings, err := Read(t.Context(), c, jobs)
		if err != nil || warnings != nil || len(all) != 200 || a.Throttled == 0 {
			t.Fatalf("%d jobs, %d throttled requests: %v, %v", len(all), a.Throttled, warnings, err)
		}
		var out bytes.Buffer
		Print(show.Screen{To: &out}, all)
		for i := 0; i < 2000; i += 10 {
			if !strings.Contains(out.String(), fmt.Sprintf("\nf%04d ", i)) {
				t.Fatalf("function %d is missing in:\n%s", i, &out)
			}
		}
	})
}
