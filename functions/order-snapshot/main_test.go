package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func program(p *singletontest.Process) singleton.Work {
	return snapshot(p.Client(), "orders", "snapshots")
}

func TestSnapshotCopiesEveryOrder(t *testing.T) {
	const count = 600 // two pages in each partition
	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("orders", orders.AttrID, "")
		w.CreateTable("snapshots", orders.AttrID, "tick")
		for i := range count {
			w.Put("orders", orders.New(fmt.Sprint("order-", i), time.Now(), 1))
		}
		tick := time.Now()
		w.Finish(spec, program, singletontest.At(tick))
		scans := 0
		for _, r := range w.Requests() {
			if r.Operation == "Scan" {
				scans++
			}
		}
		copies, err := w.Client().Scan(w.T.Context(), &dynamodb.ScanInput{TableName: new("snapshots")})
		if err != nil {
			w.T.Fatal(err)
		}
		if done := w.Completed(spec.Name); len(copies.Items) != count || scans != 2*spec.Partitions || !done.Equal(tick) {
			w.T.Errorf("copied %d orders in %d pages, and completed %s", len(copies.Items), scans, done)
		}
	})
}

// Sample: functions/order-snapshot/main.go.
func TestSnapshotCopiesOncePerRunThroughSequence(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("orders", orders.AttrID, "")
		w.CreateTable("snapshots", orders.AttrID, "tick")
		w.Put("orders", orders.New("order", time.Now(), 1))

		check := func(s sequence.State) error {
			copies, err := w.Client().Scan(w.T.Context(), &dynamodb.ScanInput{TableName: new("snapshots")})
			if err != nil {
				return err
			}
			var ticks []time.Time
			for _, item := range copies.Items {
				tick, err := time.Parse(time.RFC3339, item["tick"].(*types.AttributeValueMemberS).Value)
				if err != nil {
					return err
				}
				ticks = append(ticks, tick)
			}
			return s.CheckTicks(ticks)
		}

		err := sequence.Run(sequence.Sample{
			Schedule: sequence.Every(24*time.Hour, time.Now().Add(4*time.Hour)),
			Deliver:  sequence.InWorld(w, spec, program),
			Check:    check,
		})
		if err != nil {
			w.T.Error(err)
		}
	})
}
