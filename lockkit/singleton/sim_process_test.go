package singleton_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
)

// simFaultKind is a kind of request fault.
type simFaultKind int

const (
	noFault             simFaultKind = iota
	fails                            // HTTP 500; not applied
	throttled                        // not applied
	conflicts                        // transaction conflict; not applied
	requestLost                      // not applied; no response
	responseLost                     // applied; no response
	broken                           // applied, and the connection breaks
	slowRequest                      // applied later
	slowResponse                     // applied; the response is delayed
	late                             // the connection breaks, and the request is applied later
	conflictThenApplied              // transaction conflict, but a copy is applied later
)

var simFaultKinds = []simFaultKind{fails, throttled, conflicts, requestLost, responseLost, broken, slowRequest, slowResponse, late, broken, late, late, conflictThenApplied, conflictThenApplied}

func (f simFaultKind) String() string {
	return [...]string{"none", "server error", "throttled", "conflict", "request lost", "response lost", "connection reset", "slow request", "slow response", "late", "conflict, then applied"}[f]
}

// simProcess is a simulated process that can be killed or frozen. It acts as the HTTP client
// of its LockTable.
type simProcess struct {
	w     *simWorld
	id    int
	locks *lockkit.LockTable

	// Guarded by the world's mu.
	dead      bool
	thawed    chan struct{} // not nil while frozen
	disturbed time.Time     // time of the last fault
}

var (
	errGone   = errors.New("the process is gone")
	errBroken = errors.New("connection reset by peer")
)

func (w *simWorld) newProcess() *simProcess {
	p := &simProcess{w: w}
	client := dynamodb.New(dynamodb.Options{
		Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("sim", "sim", ""),
		HTTPClient: p, Retryer: aws.NopRetryer{}, DisableValidateResponseChecksum: true,
	})
	var err error
	if p.locks, err = lockkit.New(client, table, lockkit.WithLogger(nil)); err != nil {
		panic(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.made++
	p.id = w.made
	return p
}

func (p *simProcess) kill() {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.w.tracef("process %d dies", p.id)
	p.dead = true
}

func (p *simProcess) freeze(d time.Duration) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.thawed != nil || p.dead {
		return
	}
	p.w.tracef("process %d stalls for %s", p.id, d)
	thawed := make(chan struct{})
	p.thawed = thawed
	time.AfterFunc(d, func() {
		p.w.mu.Lock()
		defer p.w.mu.Unlock()
		p.w.tracef("process %d resumes", p.id)
		p.thawed, p.disturbed = nil, time.Now()
		close(thawed)
	})
}

// waitThawed blocks while the process is frozen. If the process was killed, it blocks until
// the simulation ends and returns false.
func (p *simProcess) waitThawed() bool {
	for {
		p.w.mu.Lock()
		dead, thawed := p.dead, p.thawed
		p.w.mu.Unlock()
		switch {
		case dead:
			<-p.w.over
			return false
		case thawed == nil:
			return true
		}
		<-thawed
	}
}

type simResponse struct {
	resp *http.Response
	err  error
}

// Do sends a request on a separate goroutine, so that the request can outlive its context.
func (p *simProcess) Do(req *http.Request) (*http.Response, error) {
	if !p.waitThawed() {
		return nil, errGone
	}
	_, operation, _ := strings.Cut(req.Header.Get("X-Amz-Target"), ".")
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	fault := p.w.nextFault(p, operation)
	responses := make(chan simResponse, 1)
	p.w.inFlight.Go(func() { responses <- p.roundTrip(req, operation, body, fault) })
	var a simResponse
	select {
	case a = <-responses:
	case <-req.Context().Done():
		a.err = req.Context().Err()
	}
	if !p.waitThawed() {
		return nil, errGone
	}
	if fault.Kind != noFault || a.err != nil {
		p.w.mu.Lock()
		p.disturbed = time.Now()
		p.w.mu.Unlock()
	}
	return a.resp, a.err
}

const simLatency = 5 * time.Millisecond

// roundTrip sends a request with the given fault and returns the response.
func (p *simProcess) roundTrip(req *http.Request, operation string, body []byte, fault simFault) simResponse {
	time.Sleep(simLatency)
	never := func() simResponse {
		select {
		case <-req.Context().Done():
		case <-p.w.over:
		}
		return simResponse{err: errBroken}
	}
	apply := func() simResponse { return p.w.apply(p, req, operation, body) }
	switch fault.Kind {
	case fails:
		return failure(http.StatusInternalServerError, "InternalServerError", "")
	case throttled:
		return failure(http.StatusBadRequest, "ProvisionedThroughputExceededException", "")
	case conflicts:
		return conflictWith(operation, body)
	case requestLost:
		return never()
	case responseLost:
		apply()
		return never()
	case broken:
		apply()
		return simResponse{err: errBroken}
	case late:
		p.w.inFlight.Go(func() {
			time.Sleep(fault.Wait)
			apply()
		})
		return simResponse{err: errBroken}
	case conflictThenApplied:
		if operation != "TransactWriteItems" {
			break
		}
		p.w.inFlight.Go(func() {
			time.Sleep(fault.Wait)
			apply()
		})
		return conflictWith(operation, body)
	case slowRequest:
		time.Sleep(fault.Wait)
	default:
	}
	a := apply()
	if fault.Kind == slowResponse {
		time.Sleep(fault.Wait)
	}
	time.Sleep(simLatency)
	return a
}

func failure(status int, code, more string) simResponse {
	body := `{"__type":"com.amazonaws.dynamodb.v20120810#` + code + `","message":"simulated"` + more + `}`
	return simResponse{resp: &http.Response{
		StatusCode: status, Header: http.Header{"Content-Type": {"application/x-amz-json-1.0"}},
		Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)),
	}}
}

// conflictWith returns DynamoDB's response for a transaction conflict.
func conflictWith(operation string, body []byte) simResponse {
	switch operation {
	case "UpdateItem":
		return failure(http.StatusBadRequest, "TransactionConflictException", "")
	case "TransactWriteItems":
		var in struct{ TransactItems []json.RawMessage }
		if err := json.Unmarshal(body, &in); err != nil {
			panic(err)
		}
		reasons := strings.Repeat(`,{"Code":"None"}`, len(in.TransactItems)-1)
		return failure(http.StatusBadRequest, "TransactionCanceledException", `,"CancellationReasons":[{"Code":"TransactionConflict"}`+reasons+`]`)
	default:
		return failure(http.StatusBadRequest, "ThrottlingException", "")
	}
}

// copyRequest returns a copy of req that ignores the sender's cancellation.
func copyRequest(req *http.Request, body []byte) *http.Request {
	copied := req.Clone(context.WithoutCancel(req.Context()))
	copied.Body = io.NopCloser(bytes.NewReader(body))
	return copied
}
