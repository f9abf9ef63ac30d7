package acceptance

// This file has the jobs and the data of repeated_failure_test.go.

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

const billedAccounts = 3

var noFault = everydayFailure{handler: handlerReturning(nil)}

// A billing is a shop whose job charges each account for each hour. The charges are not idempotent, so the data shows
// repeated work as well as lost work.
type billing struct {
	*shop
	job     billingJob
	charges map[charge]int
}

type charge struct {
	hour    string // its end
	account int
}

// A billingJob's handler calls fault before it has done all of its work.
type billingJob struct {
	name    string
	spec    job.Spec
	handler func(b *billing, ctx context.Context, run *singleton.Run, fault singleton.Work) error
}

var billingJobs = []billingJob{
	{"short", job.Spec{Name: "report", Schedule: simulation.Hourly}, (*billing).billAll},
	{"long", job.Spec{Name: "report", Schedule: simulation.Hourly, FinishWithin: time.Hour}, (*billing).billPages},
	{"calendar", job.Spec{Name: "report", Schedule: simulation.Hourly, FinishWithin: time.Hour}, (*billing).billPeriods},
}

// inBilling runs a parallel subtest after the job has completed the tick at [simulation.Night].
func inBilling(t *testing.T, name string, j billingJob, test func(*billing)) {
	t.Helper()
	inShop(t, name+"/"+j.name, j.spec, func(s *shop) {
		b := &billing{shop: s, job: j, charges: map[charge]int{}}
		b.deployFault(noFault)
		b.skipTo(nightMinute(59))
		b.wantEachHourOnce()

		test(b)
	})
}

func (b *billing) deployFault(fault everydayFailure) {
	if fault.handler == nil { // main exits
		b.deploy(nil)
		return
	}
	b.deploy(func(ctx context.Context, run *singleton.Run) error { return b.job.handler(b, ctx, run, fault.handler) })
}

func (b *billing) billAll(ctx context.Context, run *singleton.Run, fault singleton.Work) error {
	if err := fault(ctx, run); err != nil {
		return err
	}

	for account := range billedAccounts {
		b.bill(account, runtest.Since(run), run.Tick)
	}
	return nil
}

// billPages has one page for each account. Its fault is on the second page, so a failed tick has a cursor.
func (b *billing) billPages(ctx context.Context, run *singleton.Run, fault singleton.Work) error {
	return singleton.Pages(ctx, run, func(ctx context.Context, account int) ([]types.TransactWriteItem, int, error) {
		if account == 1 {
			if err := fault(ctx, run); err != nil {
				return nil, 0, err
			}
		}

		b.bill(account, runtest.Since(run), run.Tick)
		return nil, (account + 1) % billedAccounts, nil
	})
}

func (b *billing) billPeriods(ctx context.Context, run *singleton.Run, fault singleton.Work) error {
	calendar := period.Calendar{Unit: period.Hour, TimeZone: "UTC", First: "2000-01-03T01"}
	return calendar.Each(ctx, run, func(ctx context.Context, hour period.Period) error {
		if err := fault(ctx, run); err != nil {
			return err
		}

		for account := range billedAccounts {
			b.bill(account, hour.Start, hour.End)
		}
		return nil
	})
}

func (b *billing) bill(account int, since, until time.Time) {
	b.Edit(func() { addCharges(b.charges, account, since, until) })
}

// addCharges charges an account for the hours that end after since, up to and including until.
func addCharges(charges map[charge]int, account int, since, until time.Time) {
	for end := simulation.Night; !end.After(until); end = end.Add(time.Hour) {
		if end.After(since) {
			charges[charge{utcText(end), account}]++
		}
	}
}

func (b *billing) wantEachHourOnce() {
	b.Helper()
	want := map[charge]int{}
	for account := range billedAccounts {
		addCharges(want, account, time.Time{}, time.Now())
	}

	if !maps.Equal(b.charges, want) {
		b.Errorf("got the charges %v, want %v", b.charges, want)
	}
}
