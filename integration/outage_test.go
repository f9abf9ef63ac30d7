//go:build integration

package integration

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
)

// nameserver resolves every name to 127.0.0.1. During an outage it returns NXDOMAIN.
type nameserver struct {
	address string
	lost    atomic.Bool
	queries atomic.Int64 // queries during the outage
}

func newNameserver(t *testing.T) *nameserver {
	t.Helper()
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &nameserver{address: conn.LocalAddr().String()}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for question := make([]byte, 1500); ; {
			n, from, err := conn.ReadFrom(question)
			if err != nil {
				return
			}
			if response := s.respond(question[:n]); response != nil {
				_, _ = conn.WriteTo(response, from)
			}
		}
	}()
	t.Cleanup(func() { _ = conn.Close(); <-done })
	return s
}

// dial connects to address, using only this server to resolve names.
func (s *nameserver) dial(ctx context.Context, network, address string) (net.Conn, error) {
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", s.address)
	}}
	return (&net.Dialer{Resolver: resolver}).DialContext(ctx, network, address)
}

// respond builds the response to a DNS query with one question. It ignores additional records.
func (s *nameserver) respond(question []byte) []byte {
	const header, typeA = 12, 1
	end := header
	for end < len(question) && question[end] != 0 {
		end += int(question[end]) + 1
	}
	end += 5 // name terminator, type and class
	if end > len(question) {
		return nil
	}
	response := append([]byte(nil), question[:end]...)
	response[2], response[3] = 0x81, 0x80 // flags: response, recursion available
	clear(response[6:header])             // no records yet
	switch {
	case s.lost.Load():
		s.queries.Add(1)
		response[3] |= 3 // no such name
	case question[end-3] == typeA:
		response[7] = 1
		response = append(response, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1)
	}
	return response
}

// candidateLease is the lease duration of the candidates.
const candidateLease = 2 * lease

// candidate records the activity of one participant in an election.
type candidate struct {
	requests atomic.Int64
	leading  atomic.Int64 // nonzero while the candidate is the leader
	lost     chan error   // receives the cause each time the candidate stops leading
}

// run contends for the lock until ctx is canceled.
func (c *candidate) run(ctx context.Context, locks *lockkit.LockTable, name string) error {
	return locks.RunAsLeader(ctx, name, candidateLease, func(work context.Context) error {
		c.leading.Add(1)
		<-work.Done()
		c.leading.Add(-1) // must precede the send, which wakes the test
		c.lost <- context.Cause(work)
		return nil
	}, lockkit.AcquireWith(lockhook.CountRequests(&c.requests)))
}

// During a DNS outage, the leader's lease must expire on time, no other process may become leader,
// and the number of retries must stay small. After the outage, exactly one process must lead.
func TestElectionSurvivesDNSOutage(t *testing.T) {
	t.Parallel()
	address := endpoint(t)
	table := newTable(t, address)
	names := newNameserver(t)
	w := newProxy(t, address)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var candidates [3]*candidate
	ends := make(chan error, len(candidates))
	for i := range candidates {
		c := &candidate{lost: make(chan error, 10)}
		candidates[i] = c
		transport := awshttp.NewBuildableClient().WithTransportOptions(func(tr *http.Transport) { tr.DialContext = names.dial })
		locks := newLocks(t, plainClient(w.named(), transport), table)
		go func() { ends <- c.run(ctx, locks, "named") }()
	}
	leaders := func() (leader *candidate, n int64) {
		for _, c := range candidates {
			if c.leading.Load() > 0 {
				leader = c
			}
			n += c.leading.Load()
		}
		return leader, n
	}
	// elected waits a full lease before it counts the leaders, so that it would notice a second
	// leader.
	elected := func() *candidate {
		t.Helper()
		time.Sleep(candidateLease)
		for end := time.Now().Add(waitLimit); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
			if leader, n := leaders(); n == 1 {
				return leader
			}
			if len(ends) > 0 {
				t.Fatalf("an election ended early: %v", <-ends)
			}
		}
		t.Fatalf("want exactly one leader after %s", waitLimit)
		return nil
	}
	leader := elected()
	for len(leader.lost) > 0 { // on a busy machine, the leader may have lost an earlier term
		<-leader.lost
	}

	names.lost.Store(true)
	w.resetAll() // open connections would bypass DNS
	gone := time.Now()
	var before [3]int64
	for i, c := range candidates {
		before[i] = c.requests.Load()
	}
	var err error
	select {
	case err = <-leader.lost:
	case <-time.After(waitLimit):
		t.Fatal("lease loss was not signaled")
	}
	if ended, ok := errors.AsType[*lockkit.EndedError](err); !ok || ended.Reason != lockkit.ReasonExpired {
		t.Errorf("lease ended with %v, want expiry", err)
	}
	for time.Since(gone) < 2*candidateLease {
		if _, n := leaders(); n > 0 {
			t.Fatal("a process leads during the outage")
		}
		time.Sleep(5 * time.Millisecond)
	}
	for i, c := range candidates {
		// The bounds follow from the retry intervals. The leader retries a heartbeat after 100 ms
		// and then six times per lease. A candidate retries for about a second, then waits a third
		// of the lease.
		if n := c.requests.Load() - before[i]; n < 3 || n > 30 {
			t.Errorf("process %d sent %d requests in two leases without an endpoint, want a few", i, n)
		}
	}
	if names.queries.Load() == 0 {
		t.Error("no DNS queries during the outage")
	}

	names.lost.Store(false)
	elected()
	cancel()
	for range candidates {
		select {
		case err := <-ends:
			if !errors.Is(err, context.Canceled) {
				t.Errorf("an election ended with %v", err)
			}
		case <-time.After(waitLimit):
			t.Fatal("an election did not end after its context was canceled")
		}
	}
	if st := state(t, address, table, "named"); st.Held {
		t.Errorf("final lock state: %+v", st)
	}
}
