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
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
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
	locks, err := customerLocks(s.client(func() {}))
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

// finalBalance runs a scenario in virtual time, and returns the stored balance.
func finalBalance(t *testing.T, scenario func(*testing.T, *conflicts.Model)) (balance int64) {
	t.Helper()
	t.Setenv("CUSTOMER_LOCK_TABLE", "locks")

	synctest.Test(t, func(t *testing.T) {
		m := conflicts.New(t, 10*time.Millisecond, 1)
		scenario(t, m)

		item := m.DB.Item("data", lockkit.Item{"pk": attribute.String("BALANCE#ada")})
		balance, _ = attribute.Integer(item["balance"])
	})
	return balance
}

func wantBalance(t *testing.T, want int64, scenario func(*testing.T, *conflicts.Model)) {
	t.Helper()
	if got := finalBalance(t, scenario); got != want {
		t.Errorf("balance = %d, want %d", got, want)
	}
}

// The 100th holder crashes, and a backlog forms. Callers whose wait ends must write nothing.
func TestLambdaLosesNoUpdates(t *testing.T) {
	const calls, crashAt = 500, 100

	for name, meanGap := range map[string]time.Duration{
		"one a second": time.Second,
		"ten a second": 100 * time.Millisecond,
		"simultaneous": 0,
	} {
		t.Run(name, func(t *testing.T) {
			if meanGap < time.Second {
				slow.SkipIfShort(t)
				slow.SkipIfRace(t)
			}

			var holders, succeeded atomic.Int64
			call := func(ctx context.Context, s *sandbox) {
				s.beforeRead = sync.OnceFunc(func() {
					if holders.Add(1) == crashAt {
						s.kill()
					}
				})

				err := s.invoke(ctx, invocation{timeout: 30 * time.Second})
				if err == nil {
					succeeded.Add(1)
				} else if !errors.Is(err, errKilled) && !errors.Is(err, context.DeadlineExceeded) {
					t.Error(err)
				}
			}

			balance := finalBalance(t, func(t *testing.T, m *conflicts.Model) {
				t.Helper()
				arrivals := rand.New(rand.NewPCG(1, 1))
				var running sync.WaitGroup
				for range calls {
					time.Sleep(time.Duration(arrivals.ExpFloat64() * float64(meanGap)))
					s := coldStart(t, m)
					running.Go(func() { call(t.Context(), s) })
				}
				running.Wait()
			})

			t.Logf("%d of %d calls succeeded", succeeded.Load(), calls)
			if balance != succeeded.Load() {
				t.Errorf("balance = %d, want %d", balance, succeeded.Load())
			}
			if balance < crashAt {
				t.Error("no call succeeded after the crash")
			}
			if balance != holders.Load()-1 {
				t.Errorf("balance = %d, want a credit from all but one of the %d holders", balance, holders.Load())
			}
		})
	}
}

func TestLambdaWaitEndsWithoutWrite(t *testing.T) {
	wantBalance(t, 0, func(t *testing.T, m *conflicts.Model) {
		t.Helper()
		m.Hold("customer/ada", 10*time.Second)

		began := time.Now()
		err := coldStart(t, m).invoke(t.Context(), invocation{timeout: 30 * time.Second})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a deadline error", err)
		}
		if waited := time.Since(began).Round(time.Second); waited != 15*time.Second {
			t.Errorf("waited %s, want 15s", waited)
		}
	})
}

// The takeover needs 10 of the wait's 15 seconds, and the work continues after the wait's deadline.
func TestLambdaWorkOutlastsWait(t *testing.T) {
	in := invocation{timeout: 30 * time.Second}

	wantBalance(t, 1, func(t *testing.T, m *conflicts.Model) {
		t.Helper()
		if _, err := locktest.SimulateHolder(t.Context(), m.Client, "locks", "customer/ada", 10*time.Second, ""); err != nil {
			t.Fatal(err)
		}

		s := coldStart(t, m)
		s.beforeRead = func() { time.Sleep(15 * time.Second) }
		if err := s.invoke(t.Context(), in); err != nil {
			t.Error(err)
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
