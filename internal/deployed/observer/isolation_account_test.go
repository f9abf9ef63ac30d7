package observer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/deployed/wrapper"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	longSpec  = `{"finishWithin":"30m"}`
	afterSpec = `{"finishWithin":"30m","after":"import"}`
	badLock   = accounttest.FunctionARN + "bad#rule/bad"
)

// sharedAccount is an installation with four hourly jobs: a plain job, a long job, a job after the
// long one, and a job whose second tick fails. Tests add the function "bad". The observer and the runs
// are real, and any error of the observer fails the test.
type sharedAccount struct {
	*testing.T
	account  *accounttest.Account
	db       *dynamotest.DB
	locks    *lockkit.LockTable
	observer *Observer
	log      bytes.Buffer
	start    time.Time

	queue []queued
	runs  map[string][]string // each function's completed pages
}

type queued struct {
	function string
	payload  []byte
}

func inSharedAccount(t *testing.T, test func(*sharedAccount)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &sharedAccount{T: t, account: accounttest.New(), db: dynamotest.New(), start: time.Now(), runs: map[string][]string{}}
		client := s.db.Client()
		s.account.DB = s.db
		s.account.OnInvoke = func(function string, payload []byte) { s.queue = append(s.queue, queued{function, payload}) }
		s.must(dynamotest.CreateTable(t.Context(), client, installation.Name, "pk", "sk"))
		var err error
		s.locks, err = lockkit.New(client, installation.Name)
		s.must(err)
		env := map[string]string{installation.TopicVariable: "topic", installation.LayerVariable: "layer", installation.TagVariable: installation.ContinueTag}
		app := &wiring.App{Locks: s.locks, PartitionKey: "pk", SortKey: "sk", AWS: s.account.Config(), Logger: slog.New(slog.NewTextHandler(&s.log, nil))}
		s.observer, err = New(func(name string) string { return env[name] }, app, client)
		s.must(err)
		s.deploy("plain", "{}", true)
		s.deploy("flaky", "{}", true)
		s.deploy("import", longSpec, true)
		s.deploy("report", afterSpec, false)
		test(s)
	})
}

func (s *sharedAccount) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("at %s: %v", time.Since(s.start), err)
	}
}

func (s *sharedAccount) deploy(name, spec string, scheduled bool, variables ...string) accounttest.Object {
	f := s.account.Adopted(name, append(variables, "SOLOTICK_SPEC="+spec)...)
	f["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
	if scheduled {
		s.account.Rule(name, everyHour, name, "")
	}
	return f
}

// corrupt sets an attribute of a lock item.
func (s *sharedAccount) corrupt(lock, name string, value types.AttributeValue) {
	s.Helper()
	key := lockkit.Item{"pk": attribute.String("LOCK#" + lock), "sk": attribute.String("LOCK")}
	item := s.db.Item(installation.Name, key)
	if item == nil {
		item = key
	}
	item[name] = value
	s.must(s.db.Put(installation.Name, item))
}

// pass simulates whole hours. Each has the rules' ticks, and two checks of each kind.
func (s *sharedAccount) pass(hours int) {
	s.Helper()
	for range hours {
		hour := time.Now().Truncate(time.Hour)
		for _, name := range slices.Sorted(maps.Keys(s.account.Rules)) {
			event, err := trigger.Source{ARN: "arn:aws:events:us-east-1:000000000000:rule/" + name}.Event(hour)
			s.must(err)
			s.queue = append(s.queue, queued{name, event})
		}
		s.drain()
		for _, minute := range []int{1, 10, 31, 40} {
			time.Sleep(time.Until(hour.Add(time.Duration(minute) * time.Minute)))
			s.must(s.observer.Check(s.Context(), minute%10 == 0))
			s.drain()
		}
		time.Sleep(time.Until(hour.Add(time.Hour)))
	}
}

// drain runs the queued invocations as the wrapper does, and passes their events to the observer.
func (s *sharedAccount) drain() {
	s.Helper()
	for limit := 100; len(s.queue) > 0; s.queue = s.queue[1:] {
		if limit--; limit == 0 {
			s.Fatalf("the invocations do not end: %s %s", s.queue[0].function, s.queue[0].payload)
		}
		name := s.queue[0].function
		f, env := s.account.Functions[name], map[string]string{}
		for variable, value := range f["Environment"].(accounttest.Object)["Variables"].(accounttest.Object) {
			env[variable] = value.(string)
		}
		config, _ := trigger.Load(func(variable string) string { return env[variable] })
		seconds := f["Timeout"].(int)
		event, timeout := config.Classify(s.queue[0].payload), time.Duration(seconds)*time.Second
		spec, err := config.SpecWithin(config.LockName(accounttest.FunctionARN+name, event.Trigger), timeout, 0)
		if invalid, _ := wrapper.Check(env); invalid != nil || err != nil {
			continue
		}
		var published eventLog
		ctx, cancel := context.WithTimeout(s.Context(), timeout)
		_, _ = singleton.Do(ctx, s.locks, spec, event.Tick, func(ctx context.Context, run *singleton.Run) error {
			if name == "flaky" && run.Tick.Equal(s.start.Add(time.Hour)) {
				return errors.New("disk full")
			}
			s.runs[name] = append(s.runs[name], fmt.Sprint(run.Tick.Sub(s.start), " ", run.Cursor))
			if spec.FinishWithin == 0 || run.Cursor != "" {
				return nil
			}
			return errors.Join(run.Checkpoint(ctx, "page 2"), run.Yield())
		}, singleton.WithTickOrder(), singleton.WithPublisher(&published))
		cancel()
		for _, d := range published.details {
			s.must(s.observer.OnEvent(s.Context(), events.Envelope{ID: fmt.Sprint(d.DetailType(), d.About().RunID), Time: time.Now(), Detail: d}))
		}
	}
}

// alerts returns the alerts of the function "bad", and the subjects of the others.
func (s *sharedAccount) alerts() (bad, others []string) {
	for _, m := range s.account.Messages {
		if strings.HasPrefix(m.Subject, "solotick: bad") {
			bad = append(bad, m.Text)
		} else {
			others = append(others, m.Subject)
		}
	}
	return bad, others
}
