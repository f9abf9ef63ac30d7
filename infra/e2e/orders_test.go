//go:build e2e

package e2e

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
)

// orderCount is the number of orders that each test creates.
const orderCount = 25

// table returns the name that CloudFormation generated for a table. It reads the name from the
// given environment variable of a deployed function.
func (d *deployment) table(t *testing.T, variable string) *string {
	t.Helper()
	return aws.String(d.configuration(t, functions.NightlyReport.Name).Environment.Variables[variable])
}

// place adds one-cent orders to the orders table.
func (d *deployment) place(t *testing.T, name string, age time.Duration) (ids []string) {
	t.Helper()
	table := d.table(t, "SOLOTICK_ORDERS_TABLE")
	for i := range orderCount {
		id := name + "-" + strconv.Itoa(i)
		item := orders.New(id, time.Now().Add(-age), 1)
		if _, err := d.db.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: table, Item: item}); err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// The schedule passes its due time to the function, which writes a fenced report for that
// time.
func TestScheduleFiresInItsTimeZone(t *testing.T) {
	d, name := deployed, functions.NightlyReport.Name
	d.place(t, "new", orders.SettleTime) // falls in the next report's interval
	tick := d.fire(t, name)
	state := d.completed(t, name, tick)
	out, err := d.db.GetItem(t.Context(), &dynamodb.GetItemInput{
		TableName: d.table(t, "SOLOTICK_REPORTS_TABLE"), Key: orders.ReportKey(tick),
	})
	if err != nil {
		t.Fatal(err)
	}
	report, err := orders.ReadReport(out.Item)
	if err != nil || report.Orders != orderCount || report.Total != orderCount || report.Token != state.Token {
		t.Errorf("%+v, %v; want %d orders, written under token %d", report, err, orderCount, state.Token)
	}
	t.Logf("the report counts %d orders", report.Orders)
}

// fire reschedules a job to fire once in two seconds and returns that time. It restores the
// schedule when the test ends.
func (d *deployment) fire(t *testing.T, job string) time.Time {
	t.Helper()
	j := d.job(t, job)
	s, err := d.schedules.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: &j.Schedule})
	if err != nil {
		t.Fatal(err)
	}
	zone, err := time.LoadLocation(aws.ToString(s.ScheduleExpressionTimezone))
	if err != nil || j.Spec.TimeZone != "" && zone.String() != j.Spec.TimeZone {
		t.Fatalf("the schedule's time zone is %s, %v; want %s", zone, err, j.Spec.TimeZone)
	}
	at := newTick().Add(2 * time.Second)
	lastTick = at
	set := func(ctx context.Context, expression *string) {
		_, err := d.schedules.UpdateSchedule(ctx, &scheduler.UpdateScheduleInput{
			Name: &j.Schedule, ScheduleExpression: expression, ScheduleExpressionTimezone: s.ScheduleExpressionTimezone,
			State: s.State, Target: s.Target, FlexibleTimeWindow: s.FlexibleTimeWindow,
		})
		if err != nil {
			t.Error(err)
		}
	}
	once := at.In(zone).Format("at(2006-01-02T15:04:05)")
	set(t.Context(), &once)
	t.Cleanup(func() { set(context.WithoutCancel(t.Context()), s.ScheduleExpression) })
	t.Logf("%s: %s instead of %s, in %s", job, once, *s.ScheduleExpression, zone)
	return at
}

// Five concurrent deliveries start five processes, and only one runs the handler.
func TestDuplicateDeliveriesCloseOrdersOnce(t *testing.T) {
	d := deployed
	job := d.job(t, functions.OrderSweeper.Name)
	// Backdate the orders, so that the nightly report's test does not count them.
	ids := d.place(t, "old", 2*functions.NightlyReport.CatchUp)
	tick := newTick()
	var all sync.WaitGroup
	var mu sync.Mutex
	outcomes := map[singleton.Outcome]int{}
	for range 5 {
		all.Go(func() {
			r, failure := d.invoke(t, job.Function, delivery(tick))
			if failure != "" {
				t.Error(failure)
			}
			mu.Lock()
			defer mu.Unlock()
			outcomes[r.Outcome]++
		})
	}
	all.Wait()
	t.Logf("outcomes: %v", outcomes)
	if outcomes[singleton.Completed] != 1 || outcomes[singleton.Duplicate] != 4 {
		t.Error("want 1 completed run and 4 duplicates")
	}
	state := d.completed(t, job.Spec.Name, tick)
	table := d.table(t, "SOLOTICK_ORDERS_TABLE")
	for _, id := range ids {
		out, err := d.db.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: table, Key: orders.Key(id)})
		if err != nil {
			t.Fatal(err)
		}
		o, err := orders.Read(out.Item)
		if err != nil || o.Status != orders.Closed || len(o.History) != 1 || o.History[0].Token != state.Token {
			t.Errorf("got %+v, %v; want the order closed once with token %d", o, err, state.Token)
		}
	}
	t.Logf("%d orders were closed, each once", len(ids))
}
