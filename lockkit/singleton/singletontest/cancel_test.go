package singletontest_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	stallTime      = time.Minute
	beforeTheThaw  = stallTime / 2
	afterTheThaw   = stallTime * 2
	slowServerTime = 5 * time.Minute
)

// stalledProcess returns a process that is frozen for stallTime.
func stalledProcess(w *singletontest.World) *singletontest.Process {
	p := w.Process()
	p.Freeze()
	time.AfterFunc(stallTime, p.Thaw)
	return p
}

// postWithTimeout sends a request from the process to the handler, and fails the test unless the
// request times out.
func postWithTimeout(p *singletontest.Process, timeout time.Duration, handler http.HandlerFunc) {
	t := p.World().T
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/charge", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := p.Transport(singletontest.Server(handler)).RoundTrip(req)
	if err == nil {
		resp.Body.Close()
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("timeout %s: got %v, want a timeout", timeout, err)
	}
}

func TestThawedProcessCancelsRequestInBlackHole(t *testing.T) {
	for _, timeout := range []time.Duration{beforeTheThaw, afterTheThaw} {
		singletontest.Test(t, func(w *singletontest.World) {
			w.DB.Inject(locktest.Fault{Kind: locktest.FaultBlackHole})
			began := time.Now()
			ctx, cancel := context.WithTimeout(w.T.Context(), timeout)
			defer cancel()
			_, err := stalledProcess(w).Client().DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: new("locks")})
			late := time.Since(began) - max(timeout, stallTime)
			if !errors.Is(err, context.DeadlineExceeded) || late > time.Millisecond {
				w.T.Errorf("timeout %s: got %v, %s late, want a prompt timeout", timeout, err, late)
			}
		})
	}
}

func TestThawedProcessCancelsRequestToHungServer(t *testing.T) {
	for _, timeout := range []time.Duration{beforeTheThaw, afterTheThaw} {
		singletontest.Test(t, func(w *singletontest.World) {
			began := time.Now()
			postWithTimeout(stalledProcess(w), timeout, func(_ http.ResponseWriter, r *http.Request) {
				<-r.Context().Done()
			})
			if late := time.Since(began) - max(timeout, stallTime); late > lambdalimit.Timeout {
				w.T.Errorf("timeout %s: the request ended %s late", timeout, late)
			}
		})
	}
}

func TestSlowServerAppliesCanceledRequestOfThawedProcess(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		postWithTimeout(stalledProcess(w), beforeTheThaw, func(_ http.ResponseWriter, r *http.Request) {
			time.Sleep(slowServerTime)
			if err := r.Context().Err(); err != nil {
				w.T.Errorf("the server could not finish the request: %v", err)
			}
		})
	})
}

func TestDatabaseAppliesCanceledRequestOfThawedProcess(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		item := billOf(time.Now())
		ctx, cancel := context.WithTimeout(w.T.Context(), beforeTheThaw)
		defer cancel()
		_, err := stalledProcess(w).Client().PutItem(ctx, &dynamodb.PutItemInput{TableName: new(bills), Item: item})
		stored := w.DB.Item(bills, item)
		if !errors.Is(err, context.DeadlineExceeded) || stored == nil {
			w.T.Errorf("got %v and item %v, want a timeout and a stored item", err, stored)
		}
	}, singletontest.Setup(billsTable))
}
