package observer

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestFindReadsStoredJobsBeforeSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := dynamotest.New().Client()
		locks, err := lockkit.New(db, "locks")
		if err := errors.Join(err, dynamotest.CreateTable(t.Context(), db, "locks", "pk", "sk")); err != nil {
			t.Fatal(err)
		}
		var j catalog.Job
		j.Spec = job.Spec{Name: "arn:aws:lambda:us-east-1:123456789012:function:report", Timeout: time.Minute, FinishWithin: time.Hour}
		singleton.Do(t.Context(), locks, j.Spec, events.Tick{Time: time.Now()}, func(context.Context, *singleton.Run) error { return errors.New("disk full") })
		items := ownitems.Table{Client: db, Name: "locks", PartitionKey: "pk", SortKey: "sk"}
		d := &installationJobs{app: &wiring.App{Locks: locks}, items: items, key: "jobs"}
		if err := items.Put(t.Context(), d.key, hash(j.Spec.Name), attrJob, j.Stored()); err != nil {
			t.Fatal(err)
		}
		d.searched.Store(j.Spec.Name, time.Now()) // a recent search prevents another
		event := events.RunEnded{Header: events.Header{Job: j.Spec.Name}}
		if _, found, err := d.find(t.Context(), event); !found || err != nil {
			t.Errorf("stored job: found = %t: %v", found, err)
		}
		d.items.Name = "missing"
		if _, _, err := d.find(t.Context(), event); err == nil {
			t.Error("the failed read was not reported")
		}
	})
}
