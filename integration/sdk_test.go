//go:build integration

package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit"
)

// lateWriter simulates a descheduled goroutine. On its connections, writing a request body
// sometimes returns only after the response headers arrive. At most two consecutive writes are
// delayed.
type lateWriter struct {
	mu   sync.Mutex
	rand *rand.Rand
	row  int
}

func (u *lateWriter) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &lateWriteConn{Conn: conn, of: u}, nil
}

func (u *lateWriter) draw() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.row == 2 || u.rand.IntN(3) > 0 {
		u.row = 0
		return false
	}
	u.row++
	return true
}

type lateWriteConn struct {
	net.Conn
	of    *lateWriter
	reads atomic.Int64 // reads that returned data
}

func (c *lateWriteConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.reads.Add(1)
	}
	return n, err
}

// Write sends p. A delayed write then blocks until the response headers arrive.
func (c *lateWriteConn) Write(p []byte) (int, error) {
	before := c.reads.Load()
	n, err := c.Conn.Write(p)
	if err == nil && bytes.HasPrefix(p, []byte("{")) && c.of.draw() {
		for begin := time.Now(); c.reads.Load() == before && time.Since(begin) < time.Second; {
			time.Sleep(time.Millisecond)
		}
		time.Sleep(responseGap / 2) // let the SDK process the headers
	}
	return n, err
}

// responseGap is the delay before the response headers and again before the body. It gives a normal
// request time to finish writing, so that only the requests that lateWriter delays trigger the
// SDK's race.
const responseGap = 10 * time.Millisecond

// The SDK closes the request body as soon as the response headers arrive. If net/http is still
// reading that body, a successful call fails and its response is lost. lockkit must avoid this
// race, even with a default client.
func TestSDKBodyRaceLosesNoResponses(t *testing.T) {
	firstSeed := seed.First(t)
	url := endpoint(t)
	table := newTable(t, url)
	w := newProxy(t, url)
	w.gap = responseGap
	w.setFault(func(string) fault { return split })
	const workers, cycles = 8, 10
	var all sync.WaitGroup
	var requests atomic.Int64
	for i := range workers {
		all.Go(func() {
			u := &lateWriter{rand: rand.New(rand.NewPCG(firstSeed, uint64(i)))}
			client := plainClient(w.url, awshttp.NewBuildableClient().WithTransportOptions(func(tr *http.Transport) { tr.DialContext = u.dial }))
			locks, name := newLocks(t, client, table), fmt.Sprint("lock ", i)
			cycle(t, locks, table, name, cycles, &requests)
			if n := counted(t, url, table, name); n != cycles {
				t.Errorf("%d transactions, but the counter is %d", cycles, n)
			}
		})
	}
	all.Wait()
	const calls = 4 * workers * cycles
	if n := requests.Load(); n > calls+calls/20 { // allow a few retries under load; without the workaround, one response in four is lost
		t.Errorf("%d requests for %d calls: responses were lost", n, calls)
	}
}

// cycle repeatedly acquires, renews, commits and releases.
func cycle(t *testing.T, locks *lockkit.LockTable, table, name string, cycles int, requests *atomic.Int64) {
	t.Helper()
	for last := int64(0); cycles > 0; cycles-- {
		var transact lockhook.Transact
		l, err := locks.Acquire(t.Context(), name, 10*lease, lockkit.KeepTrying(), lockhook.CountRequests(requests), lockhook.GetTransact(&transact))
		if err != nil {
			t.Error(err)
			return
		}
		if last != 0 && l.Token() != last+1 {
			t.Errorf("token %d follows %d: a retry did not recognize its own acquire", l.Token(), last)
		}
		last = l.Token()
		if err := l.Renew(t.Context()); errors.Is(err, lockkit.ErrLeaseLost) {
			t.Error(err) // other errors affect only one attempt
		}
		if err := transact(t.Context(), count(table, name)); err != nil {
			t.Error(err)
		}
		release(t, l)
	}
}
