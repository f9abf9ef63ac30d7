//go:build bench

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/repo/bench/handlers/raw"
	"github.com/solotick/solotick/lockkit"
)

// cycle is one acquire and one release.
type cycle func(context.Context) error

// newCycles returns lockkit's cycle, the SDK's, and the SDK's with a time limit for each
// request, without which a connection gone dead would cost the lease.
func newCycles(t *testing.T, client *dynamodb.Client) (ours, sdk, limited cycle) {
	t.Helper()
	locks, err := lockkit.New(client, lockTable)
	if err != nil {
		t.Fatal(err)
	}
	ours = func(ctx context.Context) error {
		l, err := locks.Acquire(ctx, lockName, lockLease)
		if err != nil {
			return err
		}
		return l.Release(ctx)
	}
	r := raw.Lock{Client: client, Table: lockTable, Name: lockName, Lease: lockLease}
	sdk = func(ctx context.Context) error {
		held, err := r.Acquire(ctx)
		if err != nil {
			return err
		}
		return r.Release(ctx, held)
	}
	limited = func(ctx context.Context) error {
		acquire, cancel := context.WithTimeout(ctx, lockLease)
		held, err := r.Acquire(acquire)
		cancel()
		if err != nil {
			return err
		}
		release, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockLease)
		defer cancel()
		return r.Release(release, held)
	}
	return ours, sdk, limited
}

// TestClientCost compares the client's cost of an acquire and a release with two
// calls of the SDK that do the same.
func TestClientCost(t *testing.T) {
	checkSameRequests(t)
	ours, sdk, limited := newCycles(t, clientOf(&stubEndpoint{}))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const cycles, rounds = 400, 64
	// In each round all run, one after the other, each of them in each place in turn,
	// and in either direction: what the machine does meanwhile meets them alike.
	runs := [...]cycle{ours, sdk, sdk, limited}
	var samples [len(runs)][]usage
	for i := range rounds + 1 {
		var got [len(runs)]usage
		for j := range runs {
			k := (i + j) % len(runs)
			if i/len(runs)%2 == 1 {
				k = len(runs) - 1 - k
			}
			got[k] = measure(t, cycles, runs[k])
		}
		if i == 0 {
			continue // the SDK fills its caches
		}
		for k := range got {
			samples[k] = append(samples[k], got[k])
		}
	}
	for _, part := range []struct {
		name string
		of   func(usage) float64
		unit string
		goal float64
	}{
		{"CPU", func(s usage) float64 { return float64(s.cpu) / 1e3 }, "µs", 1.05},
		{"bytes", func(s usage) float64 { return float64(s.bytes) }, "B", 1.03},
		{"allocations", func(s usage) float64 { return float64(s.allocs) }, "", 1.03},
	} {
		ratio, base := compare(samples[0], samples[1], part.of), medianOf(samples[1], part.of)/cycles
		report(t, row{
			8, "client cost of acquire + release against the SDK: " + part.name, fmt.Sprintf("≤ %.2f", part.goal),
			fmt.Sprintf("%.3f (of %.0f %s)", ratio, base, part.unit), check(ratio <= part.goal),
		})
		report(t, row{8, "  control: the SDK against itself", "", fmt.Sprintf("%.3f", compare(samples[2], samples[1], part.of)), control})
		report(t, row{8, "  to compare: the SDK with a time limit for each request", "", fmt.Sprintf("%.3f", compare(samples[3], samples[1], part.of)), control})
	}
}

// usage is what some cycles used.
type usage struct {
	cpu           time.Duration
	bytes, allocs uint64
}

func measure(t *testing.T, cycles int, f cycle) usage {
	t.Helper()
	var before, after runtime.MemStats
	runtime.GC() // so that no run collects the garbage of the one before
	runtime.ReadMemStats(&before)
	start := cpu()
	for range cycles {
		if err := f(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	d := cpu() - start
	runtime.ReadMemStats(&after)
	return usage{d, after.TotalAlloc - before.TotalAlloc, after.Mallocs - before.Mallocs}
}

// compare is the median over the rounds of the ratio within a round.
func compare(a, b []usage, of func(usage) float64) float64 {
	ratios := make([]float64, len(a))
	for i := range a {
		ratios[i] = of(a[i]) / of(b[i])
	}
	return median(ratios)
}

func medianOf(s []usage, of func(usage) float64) float64 {
	x := make([]float64, len(s))
	for i := range s {
		x[i] = of(s[i])
	}
	return median(x)
}

// recordingEndpoint records the request bodies.
type recordingEndpoint struct {
	stubEndpoint
	sent []map[string]any
}

func (b *recordingEndpoint) Do(req *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	var decoded map[string]any
	if err := json.Unmarshal(body, &decoded); err != nil {
		return nil, err
	}
	b.sent = append(b.sent, decoded)
	req.Body = io.NopCloser(bytes.NewReader(body))
	return b.stubEndpoint.Do(req)
}

// checkSameRequests fails when the two sides do not send the same: then the comparison
// would compare nothing.
func checkSameRequests(t *testing.T) {
	t.Helper()
	b := &recordingEndpoint{}
	client := clientOf(b)
	locks, err := lockkit.New(client, lockTable)
	if err != nil {
		t.Fatal(err)
	}
	ours, err := locks.Acquire(t.Context(), lockName, lockLease)
	if err == nil {
		err = errors.Join(ours.Renew(t.Context()), ours.Release(t.Context()))
	}
	if err != nil {
		t.Fatal(err)
	}
	r := raw.Lock{Client: client, Table: lockTable, Name: lockName, Lease: lockLease}
	sdk, err := r.Acquire(t.Context())
	if err = errors.Join(err, r.Renew(t.Context(), &sdk), r.Release(t.Context(), sdk)); err != nil {
		t.Fatal(err)
	}
	kinds := []string{"acquire", "renewal", "release"}
	if len(b.sent) != 2*len(kinds) {
		t.Fatalf("%d requests, want 3 and 3", len(b.sent))
	}
	for i, what := range kinds {
		a, b := b.sent[i], b.sent[i+len(kinds)]
		for _, side := range []map[string]any{a, b} {
			values, ok := side["ExpressionAttributeValues"].(map[string]any)
			if !ok {
				t.Fatalf("%s without values", what)
			}
			side["ExpressionAttributeValues"] = slices.Sorted(maps.Keys(values)) // ids and times differ
		}
		if !reflect.DeepEqual(a, b) {
			t.Fatalf("%s: lockkit sends\n%v\nand the calls it is compared with\n%v\nbring handlers/raw up to date", what, a, b)
		}
	}
}
