package solotick

import (
	"context"
	"log/slog"
	"os"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Run is what a work knows of its run, and how it protects its writes.
type Run = singleton.Run

// Start makes this process the Lambda function of a job, and does not return. It is the
// last call in main.
//
// The work is for the time after run.Since up to and including run.Tick. Its ctx ends
// when the lease is lost, when the run is asked to stop, or when its time is over; it
// must return soon after that, and then its tick is not completed. Returning nil before
// completes it. See [singleton.Work].
//
// A job that is not valid, and variables that are missing or wrong, end the process with
// one error that names all of it.
func Start(spec job.Spec, work func(ctx context.Context, run *Run) error) {
	os.Exit(own.start(spec, work, os.Stderr))
}

// Table returns the table that a variable of the environment names, by its name or ARN.
// what tells which table it is, in a few words: "with the orders".
//
// Like [URL] and [Text], it is for main, from one goroutine. Where the variable is
// missing or wrong, it returns a text of the right form, and [Start] says so.
func Table(variable, what string) string {
	return own.read(describe.Table, wiring.Table, variable, what, "not-set")
}

// URL returns the address of an HTTP service that a variable of the environment has. It
// may have a query, but no user and no fragment. what tells whose it is or what for: "of
// the partner's prices". See [Table].
func URL(variable, what string) string {
	return own.read(describe.URL, wiring.URL, variable, what, "http://not-set.invalid")
}

// Text returns a variable of the environment that must not be empty. what tells what it
// is: "the sender of the reminders". See [Table].
func Text(variable, what string) string {
	return own.read(describe.Text, wiring.Text, variable, what, "not set")
}

// DynamoDB returns the client that the job's lock uses too, so that a cold start makes
// one connection. It sends nothing by itself, and is the same at each call. Where the
// environment lacks something that it needs, each of its requests fails with that.
func DynamoDB() *dynamodb.Client { return own.dynamoDB() }

// Logger returns a logger that writes lines as the function's logging configuration
// says, with the id of the request on those that get the work's ctx. A work may as well
// log by any other.
func Logger() *slog.Logger { return wiring.Logger() }

// own is what this process has read. There is one environment, as there is one command
// line for package flag.
var own = program{dynamoDB: sync.OnceValue(wiring.Client)}
