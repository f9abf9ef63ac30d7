package readme

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockenv"
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/lockkit"
)

var errKilled = errors.New("the process was killed")

// sandbox is a Lambda execution environment that runs the README's function.
type sandbox struct {
	accounts

	model      *conflicts.Model
	killed     atomic.Bool // drops all further requests
	beforeRead func()      // runs under the lock, before the function reads the balance
}

type httpClient func(*http.Request) (*http.Response, error)

func (f httpClient) Do(r *http.Request) (*http.Response, error) { return f(r) }

func coldStart(t *testing.T, m *conflicts.Model) *sandbox {
	t.Helper()
	s := &sandbox{model: m, beforeRead: func() {}}
	locks, err := newLocks(s.client(func() {}))
	if err != nil {
		t.Fatal(err)
	}

	s.accounts = accounts{db: s.client(func() { s.beforeRead() }), table: "data", locks: locks}
	return s
}

func (s *sandbox) client(beforeRequest func()) *dynamodb.Client {
	send := func(r *http.Request) (*http.Response, error) {
		beforeRequest()
		if s.killed.Load() {
			return nil, errKilled
		}
		return s.model.Do(r)
	}
	return s.model.DB.Client(func(o *dynamodb.Options) { o.HTTPClient = httpClient(send) })
}

func (s *sandbox) kill() { s.killed.Store(true) }

// invocation describes a call that adds 1 to a balance.
type invocation struct {
	timeout    time.Duration
	grace      time.Duration // how long the process outlives its deadline
	otherLocks int           // locks that the handler acquires before it calls credit
}

func (s *sandbox) invoke(ctx context.Context, in invocation) error {
	ctx, cancel := context.WithTimeout(ctx, in.timeout)
	defer cancel()
	defer time.AfterFunc(in.timeout+in.grace-1, s.kill).Stop()

	for i := range in.otherLocks {
		lease, err := s.locks.Acquire(ctx, fmt.Sprint("customer/", i), 10*time.Second)
		if err != nil {
			return err
		}
		defer lease.Release(ctx)
	}

	_, err := s.credit(ctx, request{Customer: "ada", Amount: 1})
	return err
}

// crash runs an invocation that dies while it holds its locks.
func crash(t *testing.T, m *conflicts.Model, in invocation) {
	t.Helper()
	s := coldStart(t, m)
	s.beforeRead = s.kill
	if err := s.invoke(t.Context(), in); err == nil {
		t.Fatal("the killed invocation succeeded")
	}
}

// wantBalance runs a scenario in virtual time, and checks the final balance.
func wantBalance(t *testing.T, want int64, scenario func(*testing.T, *conflicts.Model)) {
	t.Helper()
	t.Setenv(lockenv.Table, "locks")
	t.Setenv(lockenv.PartitionKey, "pk")
	t.Setenv(lockenv.SortKey, "sk")
	t.Setenv(lockenv.TTLAttribute, "expires")

	synctest.Test(t, func(t *testing.T) {
		m := conflicts.New(t, 10*time.Millisecond, 1)
		scenario(t, m)

		item := m.DB.Item("data", lockkit.Item{"pk": attribute.String("BALANCE#ada")})
		if got, _ := attribute.Integer(item["balance"]); got != want {
			t.Errorf("balance = %d, want %d", got, want)
		}
	})
}

// About ten callers arrive each second. Near the end, a holder crashes, and a backlog forms.
func TestLambdaLosesNoUpdates(t *testing.T) {
	const calls = 500
	in := invocation{timeout: 30 * time.Second}

	wantBalance(t, calls, func(t *testing.T, m *conflicts.Model) {
		t.Helper()
		arrivals := rand.New(rand.NewPCG(1, 1))
		var running sync.WaitGroup
		defer running.Wait()

		for i := range calls {
			time.Sleep(time.Duration(arrivals.ExpFloat64() * float64(100*time.Millisecond)))
			if i == calls-10 {
				running.Go(func() { crash(t, m, in) })
			}

			s := coldStart(t, m)
			running.Go(func() {
				if err := s.invoke(t.Context(), in); err != nil {
					t.Error(err)
				}
			})
		}
	})
}

// After a crash, the event is retried once a minute.
func TestLambdaRecovery(t *testing.T) {
	const (
		retries = 20
		brief   = 30 * time.Millisecond
		grace   = 20 * time.Millisecond
	)
	for name, c := range map[string]struct {
		in   invocation
		work time.Duration
		cold bool // every retry starts a new process
	}{
		"default timeout":        {in: invocation{timeout: 3 * time.Second}, work: brief},
		"default timeout, cold":  {in: invocation{timeout: 3 * time.Second}, work: brief, cold: true},
		"long timeout, cold":     {in: invocation{timeout: 29 * time.Second}, work: brief, cold: true},
		"slow work":              {in: invocation{timeout: 15 * time.Second}, work: 6 * time.Second},
		"two locks":              {in: invocation{timeout: 15 * time.Second, otherLocks: 1}, work: brief},
		"three locks":            {in: invocation{timeout: 30 * time.Second, otherLocks: 2}, work: brief},
		"three locks, late kill": {in: invocation{timeout: 30 * time.Second, otherLocks: 2, grace: grace}, work: brief},
		"ten locks":              {in: invocation{timeout: time.Minute, otherLocks: 9}, work: brief},
		"ten locks, late kill":   {in: invocation{timeout: time.Minute, otherLocks: 9, grace: grace}, work: brief},
	} {
		t.Run(name, func(t *testing.T) {
			wantBalance(t, retries, func(t *testing.T, m *conflicts.Model) {
				t.Helper()
				crash(t, m, c.in)

				s := coldStart(t, m)
				for i := range retries {
					time.Sleep(time.Minute)
					s.beforeRead = func() { time.Sleep(c.work) }
					err := s.invoke(t.Context(), c.in)
					if err != nil {
						t.Errorf("retry %d: %v", i+1, err)
					}
					if err != nil || c.cold {
						s = coldStart(t, m)
					}
				}
			})
		})
	}
}
