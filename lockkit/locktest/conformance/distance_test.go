package conformance

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/locktest"
)

// distantNetwork has a round trip of 250 ms, with up to 20% of jitter.
type distantNetwork struct {
	next   dynamodb.HTTPClient
	stalls float64 // the fraction of requests that lose a packet

	mu     sync.Mutex
	random *rand.Rand
}

func (n *distantNetwork) latency() time.Duration {
	const roundTrip, retransmission = 250 * time.Millisecond, 450 * time.Millisecond
	n.mu.Lock()
	defer n.mu.Unlock()

	latency := roundTrip + time.Duration(n.random.Int64N(int64(roundTrip/5)))
	if n.random.Float64() < n.stalls {
		latency += retransmission
	}
	return latency
}

func (n *distantNetwork) Do(r *http.Request) (*http.Response, error) {
	oneWay := n.latency() / 2
	if !wait.For(r.Context(), oneWay) {
		return nil, r.Context().Err()
	}

	response, err := n.next.Do(r)
	if !wait.For(r.Context(), oneWay) {
		return nil, r.Context().Err()
	}
	return response, err
}

func TestChecksPassInDistantRegion(t *testing.T) {
	random := seed.Rand(t)
	for _, stalls := range []float64{0, 0.01} {
		for range seed.Cases(t, 10) {
			synctest.Test(t, func(t *testing.T) {
				db := locktest.New()
				network := &distantNetwork{next: db, stalls: stalls, random: random}
				client := db.Client(func(o *dynamodb.Options) { o.HTTPClient = network })
				table := newTable(t, client)

				for _, check := range append(endpointChecks(), lockChecks()...) {
					ctx, cancel := context.WithTimeout(t.Context(), checkTimeout)
					if err := check.execute(ctx, client, table); err != nil {
						t.Errorf("%s, with %g%% of requests stalled: %v", check.name, 100*stalls, err)
					}
					cancel()
				}
			})
		}
	}
}
