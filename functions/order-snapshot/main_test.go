package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestSnapshotCopiesEveryOrder(t *testing.T) {
	const count = 600 // two pages in each partition
	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("orders", orders.AttrID, "")
		w.CreateTable("snapshots", orders.AttrID, "tick")
		for i := range count {
			w.Put("orders", orders.New(fmt.Sprint("order-", i), time.Now(), 1))
		}
		tick := time.Now()
		w.Finish(spec, func(p *singletontest.Process) singleton.Work { return snapshot(p.Client(), "orders", "snapshots") }, singletontest.At(tick))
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
