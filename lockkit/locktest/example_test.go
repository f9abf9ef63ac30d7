package locktest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// sweeper is the code under test. It sweeps while it is the leader.
type sweeper struct {
	locks *lockkit.LockTable
	swept chan string // receives the leader's label
}

func newSweeper(client lockkit.Client, label string) *sweeper {
	locks, err := lockkit.New(client, "shop", lockkit.WithHolderLabel(label))
	if err != nil {
		panic(err)
	}
	return &sweeper{locks: locks, swept: make(chan string, 1)}
}

func (s *sweeper) run(ctx context.Context) error {
	return s.locks.RunAsLeader(ctx, "order-sweeper", 30*time.Second, func(ctx context.Context) error {
		s.swept <- s.locks.HolderLabel()
		<-ctx.Done()
		return context.Cause(ctx)
	})
}

// start runs the sweeper in the background. The stop function cancels it and waits for it.
func (s *sweeper) start() (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.run(ctx) }()
	return func() error {
		cancel()
		return <-done
	}
}

// shop creates the service's table in memory and returns a client.
func shop() *dynamodb.Client {
	client := locktest.New().Client()
	if err := locktest.CreateTable(context.Background(), client, "shop", "pk", "sk"); err != nil {
		panic(err)
	}
	return client
}

// Another process takes over the lock, so this process loses its lease.
func ExampleSimulateHolder() {
	ctx, client := context.Background(), shop()
	locks, err := lockkit.New(client, "shop")
	if err != nil {
		panic(err)
	}
	lease, err := locks.Acquire(ctx, "order-sweeper", 30*time.Second)
	if err != nil {
		panic(err)
	}
	work, cancel := lease.Context(ctx)
	defer cancel()

	token, err := locktest.SimulateHolder(ctx, client, "shop", "order-sweeper", 30*time.Second, "another-pod")
	if err != nil {
		panic(err)
	}
	_ = lease.Renew(ctx) // on virtual time, you can wait for the heartbeat instead
	ended, _ := errors.AsType[*lockkit.EndedError](context.Cause(work))
	fmt.Println("lease ended:", ended.Reason)

	state, _ := locks.State(ctx, "order-sweeper")
	fmt.Println("held by", state.Holder, "with the next token:", token == lease.Token()+1 && state.Token == token)
	// Output:
	// lease ended: taken_over
	// held by another-pod with the next token: true
}

// WaitForRefusal shows that a second instance found the lock held. Use it instead of counting
// requests, which are an implementation detail of lockkit.
func ExampleWatcher_WaitForRefusal() {
	client := shop()
	leader := newSweeper(client, "pod-1")
	stopLeader := leader.start()
	fmt.Println(<-leader.swept, "sweeps")

	watcher := locktest.NewWatcher(client)
	follower := newSweeper(watcher, "pod-2")
	rejected := watcher.WaitForRefusal("order-sweeper")
	stopFollower := follower.start()
	<-rejected
	fmt.Println("pod-2 is waiting; swept:", len(follower.swept) > 0)

	fmt.Println("pod-2:", stopFollower())
	fmt.Println("pod-1:", stopLeader())
	// Output:
	// pod-1 sweeps
	// pod-2 is waiting; swept: false
	// pod-2: context canceled
	// pod-1: context canceled
}

// TestFailover shows a typical application test. It covers minutes of leases and takeovers in
// virtual time.
func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, client := t.Context(), shop()
		const lock, lease = "order-sweeper", 30 * time.Second

		// The leader crashes, and pod-1 takes over after one lease duration.
		if _, err := locktest.SimulateHolder(ctx, client, "shop", lock, lease, "crashed"); err != nil {
			t.Fatal(err)
		}
		one, start := newSweeper(client, "pod-1"), time.Now()
		stopOne := one.start()
		<-one.swept
		if waited := time.Since(start); waited != lease {
			t.Errorf("pod-1 led after %s, want %s", waited, lease)
		}
		// pod-2 waits as long as pod-1 keeps renewing.
		two := newSweeper(client, "pod-2")
		stopTwo := two.start()
		time.Sleep(time.Hour)
		if len(two.swept) > 0 {
			t.Error("pod-2 swept while pod-1 was the leader")
		}
		// pod-1 stops, and pod-2 becomes the leader.
		if err := stopOne(); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		<-two.swept
		// After the lock item is deleted, pod-2 loses its lease and reacquires the lock.
		if err := locktest.SimulateDelete(ctx, client, "shop", lock); err != nil {
			t.Fatal(err)
		}
		<-two.swept
		if err := stopTwo(); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}
