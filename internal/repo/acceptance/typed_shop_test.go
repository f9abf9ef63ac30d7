package acceptance

// This file has the job on which the tests of typed times run their commands.

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// A dailyTrigger fires once a day, some seconds after the full hour.
type dailyTrigger struct {
	runtime simulation.Runtime
	rate    bool
	rule    bool
	second  int
}

var dailyTriggers = map[string]dailyTrigger{
	"cron schedule":                   {runtime: simulation.GoStack},
	"rate schedule":                   {runtime: simulation.GoStack, rate: true, second: 23},
	"rate schedule of plain function": {rate: true, second: 23},
	"rule":                            {runtime: simulation.GoStart, rule: true, second: 7},
	"rule of plain function":          {rule: true, second: 7},
}

// A dailyShop has the job "billing". Each tick charges one customer through an idempotent API, and then stores an
// invoice under the tick's date.
type dailyShop struct {
	*simulation.Installation
	dailyTrigger

	price    int
	failure  error           // occurs after the charge
	charges  map[string]bool // by idempotency key
	invoices map[string]int  // the price, by date
}

const wrongPrice, rightPrice = 100, 10

// withDailyShop deploys the job two days before a due time, and calls test.
func withDailyShop(t *testing.T, trigger dailyTrigger, due time.Time, test func(*dailyShop)) {
	t.Helper()
	options := simulation.Options{CLI: simulatedCLI, Manual: true, Start: due.Add(-2 * simulation.Day)}
	if trigger.runtime == simulation.GoStack {
		options.CLI = stackCLI
		options.Stack = true
	}

	schedule := due.Format("cron(0 15 * * ? *)")
	if trigger.rate {
		schedule = "rate(1 day)"
	}

	simulation.Run(t, options, func(s *simulation.Installation) {
		shop := &dailyShop{Installation: s, dailyTrigger: trigger, price: wrongPrice, charges: map[string]bool{}, invoices: map[string]int{}}
		s.Deploy(&simulation.Function{Name: "billing", Runtime: trigger.runtime, Schedule: schedule, Scheduler: !trigger.rule, Work: shop.bill})
		s.Until(due.Add(-simulation.Day - time.Hour))
		s.Must(s.Check())
		test(shop)
	})
}

func (s *dailyShop) bill(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		Key: func(customer string) string { return customer },
		List: func(_ context.Context, after string) ([]string, bool, error) {
			if after != "" {
				return nil, false, nil
			}
			return []string{"ana"}, false, nil
		},
		Handle: func(_ context.Context, _, key string) error {
			s.charges[key] = true
			if s.failure == nil {
				s.invoices[run.Tick.UTC().Format(time.DateOnly)] = s.price
			}
			return s.failure
		},
		Shared: true,
	})
}

func (s *dailyShop) tickOf(due time.Time) time.Time {
	return due.Add(time.Duration(s.second) * time.Second)
}

// deliver lets the trigger fire on each day from first to last. The handler returns the given error.
func (s *dailyShop) deliver(first, last time.Time, failure error) {
	s.failure = failure
	for due := first; !due.After(last); due = due.Add(simulation.Day) {
		s.Until(s.tickOf(due))
		s.Fire("billing", s.tickOf(due))
		s.Settle()
	}
	s.failure = nil
}

// wantRepair fixes the price and calls repair. That must write the invoices of the given dates and no others, and
// must charge nobody again.
func (s *dailyShop) wantRepair(dates []string, repair func()) {
	s.Helper()
	s.price = rightPrice
	charges := slices.Sorted(maps.Keys(s.charges))
	invoices := maps.Clone(s.invoices)
	for _, date := range dates {
		invoices[date] = rightPrice
	}

	repair()
	s.Settle()

	if !maps.Equal(s.invoices, invoices) {
		s.Errorf("got the invoices %v, want %v", s.invoices, invoices)
	}
	if got := slices.Sorted(maps.Keys(s.charges)); !slices.Equal(got, charges) {
		s.Errorf("got %d idempotency keys, want the original %d", len(got), len(charges))
	}
}

// datesOf returns the dates from first to last.
func datesOf(first, last time.Time) (dates []string) {
	for due := first; !due.After(last); due = due.Add(simulation.Day) {
		dates = append(dates, due.Format(time.DateOnly))
	}
	return dates
}
