package observer_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	longSpec  = `{"finishWithin":"30m"}`
	afterSpec = `{"finishWithin":"30m","after":"import"}`
	badLock   = accounttest.FunctionARN + "bad#rule/bad"
)

// neighbors are four hourly jobs: a plain job, a long job, a job after the long one, and a job whose second
// tick fails. Tests add the function "bad".
type neighbors struct {
	*stepped
	runs map[string][]string // each function's completed pages
}

// amongNeighbors starts a test at [midnight].
func amongNeighbors(t *testing.T, test func(*neighbors)) {
	t.Helper()
	inSteps(t, midnight, func(steps *stepped) {
		s := &neighbors{stepped: steps, runs: map[string][]string{}}
		s.deploy("plain", "{}", true)
		s.deploy("flaky", "{}", true)
		s.deploy("import", longSpec, true)
		s.deploy("report", afterSpec, false)
		test(s)
	})
}

// deployHourly adds or replaces a function or alias, and returns its configuration.
func (f *stepped) deployHourly(name, spec string, scheduled bool, variables ...string) accounttest.Object {
	config := f.Account.Adopted(name, append(variables, "SOLOTICK_SPEC="+spec)...)
	config["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
	if scheduled {
		f.Account.Rule(name, hourlyCron, name, "")
	}
	return config
}

// deploy is like deployHourly, with a handler that has two pages if the job is long.
func (s *neighbors) deploy(name, spec string, scheduled bool, variables ...string) accounttest.Object {
	settings, _ := describe.DecodeSpec(job.Spec{}, spec) // with invalid settings, no run calls the handler
	s.Function(name).Work = func(ctx context.Context, run *singleton.Run) error {
		if name == "flaky" && run.Tick.Equal(midnight.Add(hour)) {
			return errors.New("disk full")
		}
		s.runs[name] = append(s.runs[name], fmt.Sprint(run.Tick.Sub(midnight), " ", run.Cursor))
		if settings.FinishWithin == 0 || run.Cursor != "" {
			return nil
		}
		return errors.Join(run.Checkpoint(ctx, "page 2"), run.Yield())
	}
	return s.deployHourly(name, spec, scheduled, variables...)
}

// corrupt sets an attribute of a lock item.
func (f *stepped) corrupt(lock, name string, value types.AttributeValue) {
	f.Helper()
	key := simulation.LockKey(lock)
	item := f.DB.Item(installation.Name, key)
	if item == nil {
		item = key
	}
	item[name] = value
	f.Must(f.DB.Put(installation.Name, item))
}

// pass simulates whole hours. Each has the rules' ticks, and two checks of each kind.
func (s *neighbors) pass(hours int) {
	s.Helper()
	for range hours {
		start := time.Now().Truncate(hour)
		for _, name := range slices.Sorted(maps.Keys(s.Account.Rules)) {
			s.enqueue(name, name, start)
		}
		s.drain()
		for _, n := range []int{1, 10, 31, 40} {
			time.Sleep(time.Until(start.Add(time.Duration(n) * minute)))
			s.Must(s.Observer.Check(s.Context(), n%10 == 0))
			s.drain()
		}
		time.Sleep(time.Until(start.Add(hour)))
	}
}

// alerts returns the alerts of the function "bad", and the subjects of the others.
func (s *neighbors) alerts() (bad, others []string) {
	for _, m := range s.Messages() {
		if strings.HasPrefix(m.Subject, "solotick: bad") {
			bad = append(bad, m.Text)
		} else {
			others = append(others, m.Subject)
		}
	}
	return bad, others
}
