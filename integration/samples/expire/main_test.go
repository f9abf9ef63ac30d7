package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

//go:embed table.json
var tableJSON []byte

var tick = time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)

// program builds the handler as main does, but with the simulated process's client.
func program(p *singletontest.Process) singleton.Work {
	return expirer{db: p.Client(), table: "subscriptions"}.handle
}

func TestCatchesUpAfterMissedTicks(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		for _, due := range []time.Time{tick, tick.Add(3 * time.Hour)} {
			runs := w.Finish(spec, program, singletontest.At(due))
			if !w.Completed(spec.Name).Equal(due) {
				w.T.Fatalf("the tick %s did not complete: %v", due, runs)
			}
			if err := check(w); err != nil {
				w.T.Error(err)
			}
		}
	}, singletontest.Setup(setup))
}

func TestSurvivesCrashes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: injects faults at each request")
	}

	ticks := singletontest.Ticks(tick, tick.Add(time.Hour))
	t.Log(singletontest.CrashEverywhere(t, spec, program, check, ticks, singletontest.Setup(setup)))
}

// setup stores two pages of subscriptions that are due at the first tick, and one for each of the
// next five ticks.
func setup(w *singletontest.World) {
	createTable(w)
	for hour := -99; hour <= 5; hour++ {
		subscribe(w, fmt.Sprint("customer", hour), tick.Add(time.Duration(hour)*time.Hour))
	}
}

// createTable calls the SDK, because World.CreateTable cannot create an index.
func createTable(w *singletontest.World) {
	var table dynamodb.CreateTableInput
	if err := json.Unmarshal(tableJSON, &table); err != nil {
		w.T.Fatal(err)
	}
	if _, err := w.Client().CreateTable(w.T.Context(), &table); err != nil {
		w.T.Fatal(err)
	}
}

func subscribe(w *singletontest.World, id string, endsAt time.Time) {
	item, err := attributevalue.MarshalMap(subscription{ID: id, Status: "active", EndsAt: endsAt})
	if err != nil {
		w.T.Fatal(err)
	}
	w.Put("subscriptions", item)
}

// check requires that exactly the subscriptions that ended by the last completed tick have expired.
func check(w *singletontest.World) error {
	stored, err := w.Client().Scan(context.Background(), &dynamodb.ScanInput{TableName: new("subscriptions")})
	if err != nil {
		return err
	}
	var all []subscription
	if err := attributevalue.UnmarshalListOfMaps(stored.Items, &all); err != nil {
		return err
	}

	completed := w.Completed(spec.Name)
	for _, s := range all {
		want := "expired"
		if s.EndsAt.After(completed) {
			want = "active"
		}
		if s.Status != want {
			return fmt.Errorf("%s is %s after the tick %s, want %s", s.ID, s.Status, completed, want)
		}
	}
	return nil
}

// renewingClient renews a due subscription after each query, before the page's transaction.
type renewingClient struct{ process *singletontest.Process }

func (c renewingClient) Query(ctx context.Context, in *dynamodb.QueryInput, opts ...func(*dynamodb.Options)) (*dynamodb.QueryOutput, error) {
	page, err := c.process.Client().Query(ctx, in, opts...)
	subscribe(c.process.World(), "customer-50", tick.AddDate(1, 0, 0))
	return page, err
}

func TestKeepsSubscriptionRenewedDuringPage(t *testing.T) {
	renewing := func(p *singletontest.Process) singleton.Work {
		return expirer{db: renewingClient{p}, table: "subscriptions"}.handle
	}

	singletontest.Test(t, func(w *singletontest.World) {
		runs := w.Finish(spec, renewing, singletontest.At(tick))
		if runs[0].Err == nil {
			w.T.Error("the first run expired the renewed subscription")
		}
		if !w.Completed(spec.Name).Equal(tick) {
			w.T.Fatalf("the tick did not complete: %v", runs)
		}
		if err := check(w); err != nil {
			w.T.Error(err)
		}
	}, singletontest.Setup(setup))
}
