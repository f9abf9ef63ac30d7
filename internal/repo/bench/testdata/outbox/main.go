// Command outbox is the job of the outboxes' memory benchmark. It prints its live heap at two messages, and its process
// status at the second, where it exits.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/bench/testdata/outbox/jobs"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/postgres"
)

var (
	store    = flag.String("store", "", "postgres or dynamo")
	endpoint = flag.String("endpoint", "", "URL of the DynamoDB emulator")
	table    = flag.String("locks", "", "name of the lock table")
	first    = flag.Int64("first", 0, "message of the first measurement")
	last     = flag.Int64("last", 0, "message of the second measurement")

	sent atomic.Int64
)

const workers = 100

func main() {
	flag.Parse()
	client := dynamodb.New(dynamodb.Options{
		Region: "eu-central-1", BaseEndpoint: endpoint, Credentials: credentials.NewStaticCredentialsProvider("bench", "bench", ""),
	})
	locks, err := lockkit.New(client, *table)
	if err != nil {
		log.Fatal(err)
	}

	work := jobs.Dynamo(client, workers, send)
	if *store == "postgres" {
		work = postgres.Database{}.Handler(jobs.Postgres(workers, send))
	}
	_, err = singleton.Do(context.Background(), locks, job.Spec{Name: *store}, events.Tick{Time: time.Now()}, work)
	log.Fatalf("the run ended after %d messages: %v", sent.Load(), err)
}

// gate stops the other workers during a measurement, whose requests would add to the heap.
var gate = make(chan struct{}, 1)

func send() {
	gate <- struct{}{}
	defer func() { <-gate }()

	switch sent.Add(1) {
	case *first:
		printHeap()
	case *last:
		printHeap()
		status, _ := os.ReadFile("/proc/self/status") // the benchmark reports a missing value
		os.Stdout.Write(status)
		os.Exit(0)
	}
}

func printHeap() {
	time.Sleep(200 * time.Millisecond) // for the requests in flight
	runtime.GC()
	runtime.GC() // empties the pools

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	fmt.Println(stats.HeapAlloc)
}
