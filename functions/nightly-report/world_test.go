package main

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Most tests use these two daily ticks. mondayEnd is the end of the first report's interval.
var (
	monday    = time.Date(2000, 1, 10, 1, 0, 0, 0, time.UTC)
	tuesday   = monday.Add(24 * time.Hour)
	mondayEnd = monday.Add(-orders.SettleTime)
)

// program builds the reporter as main does, with three orders per page.
func program(p *singletontest.Process) singleton.Work { return reporterOf(p).work }

func reporterOf(p *singletontest.Process) *reporter {
	return &reporter{
		orders:  byDay{client: p.Client(), table: "orders", pageSize: 3},
		reports: reportTable{client: p.Client(), table: "reports"},
		logger:  slog.New(slog.DiscardHandler),
	}
}

// before returns a program that calls the given function before a run reads its nth page.
func before(n int, do func(p *singletontest.Process)) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		r := reporterOf(p)
		read := 0
		r.orders = hookedPages{r.orders, func() {
			if read++; read == n {
				do(p)
			}
		}}
		return r.work
	}
}

type hookedPages struct {
	pages
	onPage func()
}

func (p hookedPages) after(ctx context.Context, from position, until time.Time) (page, error) {
	p.onPage()
	return p.pages.after(ctx, from, until)
}

// slowPages delays each non-empty page.
type slowPages struct {
	pages
	delay time.Duration
}

func (s slowPages) after(ctx context.Context, from position, until time.Time) (page, error) {
	read, err := s.pages.after(ctx, from, until)
	if read.orders > 0 {
		time.Sleep(s.delay)
	}
	return read, err
}

// withOrders creates the tables and seeds orders, each with a different total.
func withOrders(placedAt ...time.Time) singletontest.Option {
	return singletontest.Setup(func(w *singletontest.World) {
		if err := orders.CreateTable(w.T.Context(), w.Client(), "orders"); err != nil {
			w.T.Fatal(err)
		}
		w.CreateTable("reports", orders.AttrReport, "")
		for i, when := range placedAt {
			w.Put("orders", orders.New(fmt.Sprintf("order-%02d", i), when, int64(1)<<i))
		}
	})
}

// total returns the combined value of the seeded orders with the given indexes. No two sets of
// orders have the same value, so a report's total shows which orders it counted.
func total(numbers ...int) (sum int64) {
	for _, i := range numbers {
		sum += int64(1) << i
	}
	return sum
}

// reports returns the stored reports, oldest first.
func reports(w *singletontest.World) []orders.Report {
	w.T.Helper()
	out, err := w.Client().Scan(context.WithoutCancel(w.T.Context()), &dynamodb.ScanInput{TableName: aws.String("reports")})
	if err != nil {
		w.T.Fatal(err)
	}
	var list []orders.Report
	for _, item := range out.Items {
		r, err := orders.ReadReport(item)
		if err != nil {
			w.T.Fatal(err)
		}
		list = append(list, r)
	}
	slices.SortFunc(list, func(a, b orders.Report) int { return a.UpTo.Compare(b.UpTo) })
	return list
}

// queries counts the pages that were read so far.
func queries(w *singletontest.World) (n int) {
	for _, r := range w.Requests() {
		if r.Operation == "Query" {
			n++
		}
	}
	return n
}

// span holds the fields of a report that the tests compare.
type span struct {
	tick, after, upTo time.Time
	orders, total     int64
}

func spans(list []orders.Report) []span {
	var all []span
	for _, r := range list {
		all = append(all, span{r.Tick, r.After, r.UpTo, r.Orders, r.Total})
	}
	return all
}

func wantReports(w *singletontest.World, want ...span) {
	w.T.Helper()
	if got := spans(reports(w)); !slices.Equal(got, want) {
		w.T.Errorf("reports are\n%+v\nwant\n%+v", got, want)
	}
}
