// Package playground is a small AWS on this machine, in which the functions of a
// repository's jobs run as they do when deployed: as real processes behind the local Lambda,
// with a DynamoDB, an event bus whose events are kept as history, and a page that shows them
// and can do to them what happens in production.
//
// One loopback address serves all of it: the page, DynamoDB, and the other services that AWS
// clients use, so that the operator's commands work with AWS_ENDPOINT_URL set to it.
// Requests to any other service are refused with its name. Nothing that a function sends
// reaches the real AWS, unless the user has named a profile for it.
package playground

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/dev/playground/runlog"
	"github.com/solotick/solotick/internal/dev/playground/state"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Options of a playground.
type Options struct {
	project.Project
	// Root is the folder of the repository, which gives the page its name and its address.
	Root string
	// Listen is the loopback address of everything; a port of 0 takes a free one. "": that of
	// the repository, or another one if it is taken.
	Listen string
	// State is the folder in which the tables in memory are saved for the next playground,
	// and Fresh ignores those that are there. "": nothing is saved.
	State string
	Fresh bool
	// Tokens is the directory of the project's [state.Tokens]. If empty, tokens are not shared.
	Tokens string
	// Endpoint is the URL of another DynamoDB to use; "": one in memory. Tables that are
	// missing there are made, and deleted at the end.
	Endpoint string
	// Network is what lies between the functions and their tables.
	Network endpoint.Network
	// Speed divides the time between ticks and the delays of Lambda's retries, not the
	// lease: with 60 a job that is due every five minutes runs every five seconds.
	// 0: 1.
	Speed float64
	// RetryDelays are the delays before Lambda's retries; nil: Lambda's own.
	RetryDelays []time.Duration
	// Off are the jobs whose schedules are not played; "all" is every one.
	Off []string
	// Debug stops a job's time while a debugger holds one of its processes.
	Debug bool
	// AwaitDebugger delays the first tick of each process until a debugger is attached. It
	// requires Debug.
	AwaitDebugger bool
	// Command is run when every job is ready, and ends the playground.
	Command Command
	// Profile is the account whose other services the functions reach; nil: none. With one, no
	// schedule is played: the account's own jobs run too, and do not use the locks here.
	Profile *cloud.Profile
	// With is a command that runs beside the jobs; "": none.
	With string
	// OnLambdaEvent and OnRequest are called after the board is updated; nil: not at all.
	OnLambdaEvent func(lambda.Event)
	OnRequest     func(endpoint.Call)
	// Out gets the address of the page, and what happens to the jobs, in a format.
	Out    io.Writer
	Format Format
	// WithOut gets the output of the command of With; nil: Out.
	WithOut io.Writer
}

// Playground is a running one. Its exported fields do not change.
type Playground struct {
	URL    string
	Board  *board.Board
	Lambda *lambda.Service
	// Endpoint passes on every request to DynamoDB, and Client is the playground's own.
	Endpoint *endpoint.Endpoint
	Client   *dynamodb.Client
	Locks    string // name of the lock table

	options  Options
	current  atomic.Pointer[jobs]
	server   *endpoint.Server
	account  *cloud.Account
	tables   tables
	saved    *state.Store // nil: the tables are not saved
	controls *control.Controls
	history  *history.Store
	dates    dateLocks
	tokens   sync.Map // the last observed token, by job
	held     heldRequests
	failures failures
	news     chan Message  // for printNews
	ready    chan struct{} // closed when all requests can be answered
	fail     context.CancelCauseFunc

	// start runs work of the playground's own, also what a button of the page has begun: it
	// outlasts the request, and ends with the playground.
	start   func(func(context.Context))
	started sync.WaitGroup
	touring sync.Mutex // held during the guided tour
	tours   atomic.Int64

	logs        *runlog.Files // nil: none
	logsFailed  bool
	debugFolder string                        // temporary; "": none
	schedules   map[string]context.CancelFunc // those that are played, by job; of Run and then of followChanges
}

// Open starts everything but the schedules. The context that it returns ends with ctx, or
// when the DynamoDB that was named stops answering; its cause says which. Close must be
// called unless there is an error.
func Open(ctx context.Context, o Options) (*Playground, context.Context, error) {
	o.Out = Shared(o.Out)
	if o.WithOut == nil {
		o.WithOut = o.Out
	}
	p := &Playground{options: o, ready: make(chan struct{}), news: make(chan Message, 100), schedules: map[string]context.CancelFunc{}}
	p.current.Store(newJobs(o.Functions))
	p.Board = board.New(o.Functions, max(o.Speed, 1))
	if o.Root != "" {
		p.Board.Name = filepath.Base(o.Root)
	}
	for _, note := range o.Notes {
		p.Board.AddNote(note)
	}
	p.Board.SetBuildErrors(o.Problems)
	ctx, p.fail = context.WithCancelCause(ctx)
	p.start = func(work func(context.Context)) { p.started.Go(func() { work(ctx) }) }
	if err := p.open(ctx); err != nil {
		return nil, ctx, errors.Join(err, p.Close(context.WithoutCancel(ctx)))
	}
	close(p.ready)
	return p, ctx, nil
}

func (p *Playground) open(ctx context.Context) (err error) {
	p.tables, p.Locks = newTables(p.options.Tables, p.options.Endpoint)
	if p.Endpoint, err = endpoint.Open(ctx, p.options.Endpoint, p.Locks, p.observeRequest, p.fail); err != nil {
		return err
	}
	p.Endpoint.Network, p.Endpoint.Now = p.options.Network, p.dates.now
	p.Endpoint.Locks = append(p.Endpoint.Locks, forDates(p.Locks))
	if err := p.openLogs(); err != nil {
		return err
	}
	if p.options.Debug && CanDebug {
		if p.debugFolder, err = os.MkdirTemp("", "solotick-"); err != nil {
			return err
		}
	}
	p.Lambda = lambda.New(lambda.Options{Observer: p.observeLambda, Region: p.region(), Speed: p.options.Speed})
	p.account = &cloud.Account{Lambda: functions{p}, Stack: stack, Rule: p.addToHistory, Profile: p.options.Profile}
	if profile := p.options.Profile; profile != nil {
		profile.Used = func(address string) {
			p.Board.Say("", "", "a function reaches "+address+" by your profile "+profile.Name)
		}
	}
	if db := p.Endpoint.Memory(); db != nil {
		if err := p.openTables(ctx, db); err != nil {
			return err
		}
	}
	if err := p.serve(ctx); err != nil {
		return err
	}
	p.URL = p.server.URL
	if p.saved != nil {
		if err := p.saved.SetAddress(p.URL); err != nil {
			return err
		}
	}
	p.Client = endpoint.NewClient(p.URL)
	if p.options.Endpoint != "" {
		if err := p.tables.create(ctx, p.Client, p.tables.all); err != nil {
			return err
		}
	}
	locks, err := lockkit.New(p.Client, p.Locks, lockOptions...)
	if err != nil {
		return err
	}
	p.controls = control.New(locks)
	if err := p.dates.open(p.Client, p.Locks); err != nil {
		return err
	}
	if p.history, err = history.New(p.Client, history.Config{Table: p.Locks, PartitionKey: partitionKey, SortKey: sortKey, TTLAttribute: ttlAttribute, Retention: p.retention()}); err != nil {
		return err
	}
	if err := p.releaseDeadLocks(ctx); err != nil {
		return err
	}
	p.account.Manifest = p.manifest
	for _, j := range p.jobs().current { // no process starts before the first tick
		if err := p.deploy(j, p.Lambda.Create); err != nil {
			return err
		}
	}
	return nil
}

// Close stops what was started, in the reverse order. Requests that are held back
// are released first, so that whoever waits for them ends.
func (p *Playground) Close(ctx context.Context) error {
	p.fail(nil)
	p.Board.End()
	for key := range p.held.Range {
		if f, is := key.(fault); is {
			p.held.release(f)
		}
	}
	for _, j := range p.jobs().byName {
		j.dates.awaitIdle(context.WithoutCancel(ctx)) // its context has ended
	}
	var err error
	if p.Lambda != nil {
		err = p.Lambda.Close() // after which its observer is not called
	}
	if p.logs != nil {
		err = errors.Join(err, p.logs.Close())
	}
	if p.debugFolder != "" {
		err = errors.Join(err, os.RemoveAll(p.debugFolder))
	}
	err = errors.Join(err, p.tables.drop(ctx, p.Client))
	if p.server != nil {
		err = errors.Join(err, p.server.Close(ctx))
	}
	p.started.Wait()
	if p.saved != nil {
		err = errors.Join(err, p.saved.Close())
	}
	return err
}
