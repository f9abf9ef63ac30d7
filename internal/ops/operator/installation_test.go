package operator

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

func TestStatusListsLargeThrottledAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, db := accounttest.Large(), dynamotest.New()
		a.Next = db
		c := &Client{
			stack: installation.Name, aws: connection{Config: a.Config(), clock: &serviceClock{}},
			manifest: manifest.Manifest{Table: manifest.Table{Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}},
		}
		if err := errors.Join(dynamotest.CreateTable(t.Context(), db.Client(), installation.Name, "pk", "sk"), c.open("test")); err != nil {
			t.Fatal(err)
		}
		jobs, err := c.Discover(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all, warnings, err := c.Status(t.Context(), jobs)
		if err != nil || warnings != nil || len(all) != 200 || a.Throttled == 0 {
			t.Fatalf("%d jobs, %d throttled requests: %v, %v", len(all), a.Throttled, warnings, err)
		}
		var out bytes.Buffer
		PrintStatus(show.Screen{To: &out}, all)
		for i := 0; i < 2000; i += 10 {
			if !strings.Contains(out.String(), fmt.Sprintf("\nf%04d ", i)) {
				t.Fatalf("function %d is missing in:\n%s", i, &out)
			}
		}
	})
}
