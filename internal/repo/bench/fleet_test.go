//go:build bench

package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	observerTimeout = 5 * time.Minute
	writesPerKey    = 1000 // DynamoDB's limit for one partition key, per second
)

// fleet is an account with the installation.
type fleet struct {
	*testing.T
	account *accounttest.Account
	db      *dynamotest.DB
	client  *dynamodb.Client
	log     bytes.Buffer

	mu     sync.Mutex
	read   map[string]bool // the locks that the current check has read
	writes map[string]int  // by partition key and second
}

// newFleet adds jobs, other functions, and scheduled aliases of further functions that do not use
// solotick. A tenth of the jobs are long. A twentieth have a rule, and the rest have a schedule.
func newFleet(t *testing.T, jobs, others, aliases int) *fleet {
	t.Helper()
	const daily = "cron(0 12 * * ? *)"
	a := accounttest.New()
	a.Latency, a.Quota = 75*time.Millisecond, map[string]int{"lambda": 15, "events": 50, "scheduler": 50}
	for i := range aliases {
		name := fmt.Sprintf("aliased-%05d", i)
		a.Function(name)
		a.Function(name + ":live")
		a.Schedule(name, daily, name+":live", "")
	}
	for i := range others {
		a.Function(fmt.Sprintf("other-%05d", i))
	}
	for i := range jobs {
		name, spec, addTrigger := fmt.Sprintf("team-service-prod-job-%05d", i), "{}", a.Schedule
		if i%10 == 0 {
			spec = `{"finishWithin":"1h"}`
		}
		if i%20 == 1 {
			addTrigger = a.Rule
		}
		a.Go(name, spec)
		addTrigger(name, daily, name, "")
	}
	f := &fleet{T: t, account: a, db: dynamotest.New(), read: map[string]bool{}, writes: map[string]int{}}
	f.client = dynamodb.NewFromConfig(a.Config(), func(o *dynamodb.Options) { o.HTTPClient = f })
	if err := dynamotest.CreateTable(t.Context(), f.db.Client(), installation.Name, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	return f
}

var partitionKey = regexp.MustCompile(`"pk":\{"S":"([^"]*)"`)

// Do serves DynamoDB. It records the reads of locks, and throttles the writes to each partition key.
func (f *fleet) Do(r *http.Request) (*http.Response, error) {
	time.Sleep(5 * time.Millisecond)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if key := partitionKey.FindSubmatch(body); key != nil && !f.admit(string(key[1]), strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".GetItem")) {
		return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(`{"__type":"ProvisionedThroughputExceededException"}`))}, nil
	}
	return f.db.Do(r)
}

func (f *fleet) admit(key string, read bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if read {
		if strings.HasPrefix(key, "LOCK#") {
			f.read[key] = true
		}
		return true
	}
	second := fmt.Sprint(key, " ", time.Now().Unix())
	f.writes[second]++
	return f.writes[second] <= writesPerKey
}

func (f *fleet) newInstance() *observer.Observer {
	f.Helper()
	locks, err := lockkit.New(f.client, installation.Name)
	if err != nil {
		f.Fatal(err)
	}
	env := map[string]string{
		installation.TopicVariable: "topic", installation.LayerVariable: "layer",
		"AWS_LAMBDA_FUNCTION_NAME": installation.Observer,
	}
	app := &wiring.App{Locks: locks, PartitionKey: "pk", SortKey: "sk", AWS: f.account.Config(), Logger: slog.New(slog.NewTextHandler(&f.log, nil))}
	o, err := observer.New(func(name string) string { return env[name] }, app, f.client)
	if err != nil {
		f.Fatal(err)
	}
	return o
}

// fleetCheck is the result of one full check.
type fleetCheck struct {
	took            time.Duration
	locks, requests int // the locks read, and the requests to the control plane
}

// check runs a full check, which must succeed without alerts, and waits until the next one is due.
func (f *fleet) check(o *observer.Observer) (c fleetCheck) {
	f.Helper()
	clear(f.read)
	clear(f.account.Calls)
	f.log.Reset()
	began := time.Now()
	ctx, cancel := context.WithTimeout(f.Context(), observerTimeout)
	defer cancel()
	err := o.Handle(ctx, []byte(`{"overdue":[]}`))
	if err != nil || len(f.account.Messages) > 0 || !strings.Contains(f.log.String(), "jobs looked after") {
		f.Fatalf("error %.1000v, alerts %v, log %.1000s", err, f.account.Messages, &f.log)
	}
	c.took, c.locks = time.Since(began), len(f.read)
	for _, n := range f.account.Calls {
		c.requests += n
	}
	time.Sleep(time.Until(began.Add(overdue.Every)))
	return c
}

// monitored counts the jobs that have an alert state.
func (f *fleet) monitored() int {
	f.Helper()
	records, err := alert.Store{Table: ownitems.Table{Client: f.db.Client(), Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}, Scope: installation.Observer}.Load(f.Context())
	if err != nil {
		f.Fatal(err)
	}
	return len(records)
}

// The first five checks each run on a new instance, which has no cached schedules.
func TestFleet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		jobs, others, aliases := scaled(5000, 50), scaled(5000, 50), scaled(2000, 20)
		f := newFleet(t, jobs, others, aliases)
		var checks []fleetCheck
		for range 3 {
			checks = append(checks, f.check(f.newInstance()))
		}
		n := f.monitored()
		report(t, row{goalFleet, fmt.Sprintf("jobs monitored after 3 checks, with %d other functions and %d aliases", others, aliases), fmt.Sprint(jobs), fmt.Sprint(n), check(n == jobs)})
		checks = append(checks, f.check(f.newInstance()))
		for warm := f.newInstance(); len(checks) < 7; {
			checks = append(checks, f.check(warm))
		}
		fewest := jobs
		for _, c := range checks[3:] {
			fewest = min(fewest, c.locks)
		}
		report(t, row{goalFleet, "fewest locks read in the next 4 checks", fmt.Sprint(jobs), fmt.Sprint(fewest), check(fewest == jobs)})
		report(t, row{goalFleet, "throttled requests to the control plane", "0", fmt.Sprint(f.account.Throttled), check(f.account.Throttled == 0)})
		for what, c := range map[string]fleetCheck{"first check": checks[0], "check on a new instance": checks[3], "third check on one instance": checks[6]} {
			report(t, row{goalFleet, what, "", fmt.Sprintf("%d jobs, %.0f s, %d control-plane requests", c.locks, c.took.Seconds(), c.requests), control})
		}
	})
}
