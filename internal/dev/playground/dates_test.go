package playground

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/dev/playground/page"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// invoices is a monthly job. The test binary serves as its function.
var invoices = job.Spec{
	Name: "acme.invoices", Schedule: "cron(0 2 1 * ? *)", TimeZone: "Europe/Berlin",
	Lease: 30 * time.Second, Timeout: time.Minute, MaxAge: time.Hour, CatchUp: 40 * 24 * time.Hour,
}

// startInvoices writes one invoice per interval. It fails for the month in $FAILS.
func startInvoices() {
	db, table, fails := solotick.DynamoDB(), solotick.Table("INVOICE_TABLE", "with the invoices"), solotick.Text("FAILS", "a month")
	solotick.Start(invoices, func(ctx context.Context, run *solotick.Run) error {
		switch month := run.Tick.Format("2006-01"); {
		case month == fails:
			return errors.New("no paper")
		case month+" in two runs" == fails && run.Cursor == "":
			if err := run.Checkpoint(ctx, "half"); err != nil {
				return err
			}
			return run.Yield()
		}
		text := func(t time.Time) types.AttributeValue {
			return &types.AttributeValueMemberS{Value: t.Format(time.RFC3339)}
		}
		_, err := db.PutItem(ctx, &dynamodb.PutItemInput{TableName: &table, Item: map[string]types.AttributeValue{
			"tick": text(run.Tick), "since": text(runtest.Since(run)), "token": &types.AttributeValueMemberN{Value: fmt.Sprint(run.Token())},
		}})
		return err
	})
}

// monthly returns options for a project with the invoices job.
func monthly(t *testing.T, fails string) Options {
	t.Helper()
	o := stockOptions(t)
	o.Functions[0].Spec, o.Functions[0].Env = invoices.WithDefaults(), map[string]string{"INVOICE_TABLE": "invoices", "FAILS": fails}
	o.Tables[0].TableName = aws.String("invoices")
	o.Tables[0].AttributeDefinitions[0].AttributeName, o.Tables[0].KeySchema[0].AttributeName = aws.String("tick"), aws.String("tick")
	return o
}

// written returns the intervals of the stored invoices, in order.
func written(ctx context.Context, t *testing.T, p *Playground) []string {
	t.Helper()
	out, err := p.Client.Scan(ctx, &dynamodb.ScanInput{TableName: aws.String("invoices")})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, item := range out.Items {
		all = append(all, item["since"].(*types.AttributeValueMemberS).Value+" to "+item["tick"].(*types.AttributeValueMemberS).Value)
	}
	slices.Sort(all)
	return all
}

// holdNextWrite calls the begin function and waits until the next invoice write is intercepted.
func holdNextWrite(ctx context.Context, t *testing.T, p *Playground, begin func() error) (release func()) {
	t.Helper()
	hold := p.Endpoint.Hold(func(c endpoint.Call) bool { return c.Operation == "PutItem" && c.Caller != endpoint.Runner })
	t.Cleanup(hold.Release)
	if err := begin(); err != nil {
		t.Fatal(err)
	}
	if !occursWithin(ctx, hold.Arrived, time.Minute) {
		t.Fatal("no run wrote an invoice")
	}
	return hold.Release
}

// Simulated runs get the same intervals as real runs would.
func TestDatesSimulatesYearOfMonthlyJob(t *testing.T) {
	p, ctx := mustOpen(t, monthly(t, "never"))
	for _, year := range []int{time.Now().Year() - 1, time.Now().Year() + 1} {
		t.Run(fmt.Sprint(year), func(t *testing.T) {
			before := written(ctx, t, p)
			if err := p.SimulateDates(ctx, invoices.Name, Dates{fmt.Sprint(year, "-01-01"), fmt.Sprint(year, "-12-31")}, Progress{}); err != nil {
				t.Fatal(err)
			}
			var want []string
			berlin, err := time.LoadLocation(invoices.TimeZone)
			if err != nil {
				t.Fatal(err)
			}
			for month := range 12 {
				due := func(month int) string {
					return time.Date(year, time.January+time.Month(month), 1, 2, 0, 0, 0, berlin).UTC().Format(time.RFC3339)
				}
				want = append(want, due(month-1)+" to "+due(month))
			}
			if got := written(ctx, t, p)[len(before):]; !slices.Equal(got, want) {
				t.Errorf("got intervals\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
	state, err := p.LockState(ctx, invoices.Name)
	if err != nil || !state.Tick.IsZero() || state.Held() || state.Prev != nil {
		t.Errorf("the regular lock changed: %+v, %v", state, err)
	}
	if entries, err := p.history.List(ctx, invoices.Name, history.Query{}); err != nil || len(entries) != 0 {
		t.Errorf("the history has %d entries, %v", len(entries), err)
	}
}

func TestDatesStopsAtFailedRun(t *testing.T) {
	p, ctx := mustOpen(t, monthly(t, "2025-03"))
	err := p.SimulateDates(ctx, invoices.Name, Dates{"2025-01-01", "2025-12-31"}, Progress{})
	if stopped, is := errors.AsType[*StoppedError](err); !is || stopped.At != "2025-03-01 02:00 CET (01:00 UTC)" || !errors.Is(err, ErrIncomplete) || !strings.Contains(err.Error(), "(failed): no paper.") {
		t.Error(err)
	}
	if all := written(ctx, t, p); len(all) != 2 {
		t.Errorf("invoices = %s", all)
	}
	if s := p.Board.Since(0).Jobs[0].Simulation; s.Completed != 2 || s.Total != 12 || !strings.Contains(s.Stopped, "no paper") {
		t.Errorf("simulation = %+v, want it to end after 2 of 12 ticks", s)
	}
}

func TestStoppedErrorHasOneFullStop(t *testing.T) {
	err := &StoppedError{At: "02:00", Err: errors.New("Its process was killed.")} //nolint:revive // a run's explanation is a sentence
	if strings.Contains(err.Error(), "..") {
		t.Error(err)
	}
}

// A run that is out of time is retried immediately.
func TestDatesRetriesUnfinishedTick(t *testing.T) {
	o := monthly(t, "2025-02 in two runs")
	o.Functions[0].Spec.Retries = 1
	p, ctx := mustOpen(t, o)
	runs := 0
	err := p.SimulateDates(ctx, invoices.Name, Dates{"2025-01-01", "2025-03-01"}, Progress{Ended: func(lambda.Result) { runs++ }})
	if all := written(ctx, t, p); err != nil || runs != 4 || len(all) != 3 || all[1] != "2025-01-01T01:00:00Z to 2025-02-01T01:00:00Z" {
		t.Errorf("%d runs, %s, %v", runs, all, err)
	}
}

// Scheduled and simulated runs never overlap. They share one increasing token sequence, so
// fenced resources accept writes from both.
func TestDatesExcludesScheduledRuns(t *testing.T) {
	p, ctx := mustOpen(t, withShortLease(monthly(t, "never")))
	var simulating sync.WaitGroup
	defer simulating.Wait()
	release := holdNextWrite(ctx, t, p, func() error {
		simulating.Go(func() {
			if err := p.SimulateDates(ctx, invoices.Name, Dates{"2025-01-01", "2025-02-01"}, Progress{}); err != nil {
				t.Error(err)
			}
		})
		return nil
	})
	if _, err := p.Deliver(invoices.Name, time.Now(), 1); err != nil {
		t.Fatal(err)
	}
	if !p.Lambda.HasDueEvent(p.job(invoices.Name).function) {
		t.Error("a real tick did not wait for the simulated run")
	}
	if holder := p.Board.Since(0).Jobs[0].Holder; holder == nil || !strings.HasPrefix(holder.Environment, "acme-invoices-dates-") {
		t.Errorf("holder = %+v", holder)
	}
	release()
	simulating.Wait()

	runs := p.Board.Since(0).Runs
	if len(runs) != 3 || runs[1].Simulated {
		t.Fatalf("runs = %+v, want the real run between the simulated runs", runs)
	}
	var token int64
	for _, r := range runs {
		if r.Outcome != "completed" || r.Token <= token {
			t.Errorf("run %d ended as %q with token %d, after token %d", r.ID, r.Outcome, r.Token, token)
		}
		token = r.Token
	}
}

func TestDatesActionsStartAndStop(t *testing.T) {
	p, ctx := mustOpen(t, monthly(t, "never"))
	year := page.Action{Do: "dates", Job: invoices.Name, From: "2025-01-01", To: "2025-12-31"}
	release := holdNextWrite(ctx, t, p, func() error { return p.do(ctx, year) })
	if err := p.do(ctx, year); err == nil || !strings.Contains(err.Error(), errBusy(invoices.Name).Error()) {
		t.Errorf("concurrent simulation: %v", err)
	}
	if err := p.do(ctx, page.Action{Do: "stop", Job: invoices.Name}); err != nil {
		t.Error(err)
	}
	release()
	if !p.job(invoices.Name).dates.awaitIdle(ctx) {
		t.Fatal("the simulation did not end")
	}
	if all := written(ctx, t, p); len(all) != 1 {
		t.Errorf("invoices = %s", all)
	}
	first, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Ended != 0 })
	if err != nil {
		t.Fatal(err)
	}
	if err := p.do(ctx, page.Action{Do: "again", Run: first.ID}); err != nil {
		t.Fatal(err)
	}
	if run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID > first.ID && r.Ended != 0 }); err != nil || !run.Simulated || run.Outcome != "completed" || run.Tick != first.Tick {
		t.Errorf("repeated run = %+v, %v", run, err)
	}
	p.job(invoices.Name).dates.awaitIdle(ctx)
	year.To = "2024-12-31"
	if err := p.do(ctx, year); err == nil || !strings.HasPrefix(err.Error(), "the end 2024-12-31") {
		t.Error(err)
	}
	previous := time.Now().UnixMilli()
	for range 2 { // each action advances to the following tick
		if err := p.do(ctx, page.Action{Do: "next", Job: invoices.Name}); err != nil {
			t.Fatal(err)
		}
		run, err := p.Board.Await(ctx, func(r board.Run) bool {
			return r.Outcome == "completed" && r.Ended != 0 && r.Tick > previous
		})
		if err != nil {
			t.Fatal(err)
		}
		previous = run.Tick
		p.job(invoices.Name).dates.awaitIdle(ctx)
	}
}

// The run in progress finishes, and the feed explains why the simulation stopped.
func TestDatesStopsWhenJobIsRemoved(t *testing.T) {
	p, ctx := mustOpen(t, monthly(t, "never"))
	release := holdNextWrite(ctx, t, p, func() error {
		return p.do(ctx, page.Action{Do: "dates", Job: invoices.Name, From: "2025-01-01", To: "2025-12-31"})
	})
	p.applyChange(ctx, project.Change{})
	release()
	if !p.job(invoices.Name).dates.awaitIdle(ctx) {
		t.Fatal("the simulation did not end")
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Ended != 0 })
	if err != nil || run.Outcome != "completed" {
		t.Errorf("%+v, %v", run, err)
	}
	if err := p.do(ctx, page.Action{Do: "again", Run: run.ID}); err == nil || !strings.Contains(err.Error(), "job acme.invoices was removed") {
		t.Errorf("repeat: %v", err)
	}
	for v := p.Board.Since(0); !slices.ContainsFunc(v.Lines, func(l board.Line) bool {
		return strings.HasPrefix(l.Text, "stopped at tick 2025-02-01 02:00 CET (01:00 UTC): "+errRemoved.Error())
	}); v = p.Board.Since(0) {
		if err := p.Board.Wait(ctx, v.Revision); err != nil {
			t.Fatal(err, v.Lines)
		}
	}
}

// Dates cannot be simulated with --profile, because a job with access to a real AWS account
// could send a year of emails within a minute.
func TestDatesRejectsProfile(t *testing.T) {
	o := monthly(t, "never")
	account := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the account got %s", r.URL) }))
	defer account.Close()
	o.Profile = cloud.NewProfile("dev", aws.Config{Region: "eu-central-1", BaseEndpoint: &account.URL})
	p, ctx := mustOpen(t, o)
	errs := map[string]error{"by a command": p.SimulateDates(ctx, invoices.Name, Dates{"2025-01-01", "2025-12-31"}, Progress{})}
	for _, do := range []string{"next", "dates"} {
		errs[do] = p.do(ctx, page.Action{Do: do, Job: invoices.Name, From: "2025-01-01", To: "2025-12-31"})
	}
	for how, err := range errs {
		if !errors.Is(err, ErrDatesWithProfile) {
			t.Errorf("%s: %v", how, err)
		}
	}
}

func TestDatesRejectsPausedJob(t *testing.T) {
	p, ctx := mustOpen(t, monthly(t, "never"))
	if err := p.pause(ctx, invoices.Name); err != nil {
		t.Fatal(err)
	}
	golden.Error(t, p.SimulateDates(ctx, invoices.Name, Dates{"2025-01-01", "2025-12-31"}, Progress{}))
}

func TestDatesUsesJobTimeZone(t *testing.T) {
	for _, test := range []struct {
		schedule, zone, from, to string
		n                        int
		first, err               string
	}{
		{"cron(0 2 1 * ? *)", "Europe/Berlin", "2026-01-01", "2026-12-31", 12, "2026-01-01T01:00:00Z", ""},
		{"cron(0 0 * * ? *)", "Asia/Tokyo", "2026-01-01", "2026-01-01", 1, "2025-12-31T15:00:00Z", ""},
		{"rate(1 hour)", "Europe/Berlin", "2026-03-29", "2026-03-29", 23, "2026-03-28T23:00:00Z", ""},
		{"rate(1 hour)", "Europe/Berlin", "2026-10-25", "2026-10-25", 25, "2026-10-24T22:00:00Z", ""},
		{"rate(1 hour)", "America/Havana", "2026-03-08", "2026-03-08", 23, "2026-03-08T05:00:00Z", ""}, // daylight saving time skips midnight
		{"rate(1 minute)", "", "2026-01-01", "2026-01-07", 7 * 24 * 60, "2026-01-01T00:00:00Z", ""},
		{"rate(1 minute)", "", "2026-01-01", "2035-12-31", 0, "", "too many ticks"},
		{"cron(0 2 1 * ? *)", "", "2026-01-02", "2026-01-31", 0, "", "no ticks"},
		{"", "", "2026-01-02", "2026-01-31", 0, "", "no schedule"},
	} {
		ticks, err := Dates{test.from, test.to}.ticks(job.Spec{Name: "job", Schedule: test.schedule, TimeZone: test.zone})
		if test.err != "" {
			golden.Error(t, err, test.err)
			continue
		}
		if err != nil || len(ticks) != test.n || ticks[0].Format(time.RFC3339) != test.first {
			t.Errorf("%+v: %d from %s, %v", test, len(ticks), ticks[:min(len(ticks), 1)], err)
		}
	}
}

func TestDatesRejectsInvalidRange(t *testing.T) {
	for _, test := range []struct{ from, to, err string }{
		{"2026-01-01 09:00", "2026-02-01 02:00", ""},
		{"", "2026-01-01", "--from and --to"},
		{"2026-01-01", "", "--from and --to"},
		{"2026-01-01", "2026-02-30", `--to: invalid time "2026-02-30"`},
		{"1969-12-30", "2026-01-01", "1969-12-30 to 2026-01-01: schedules support the years 1970 to 2199"},
		{"2026-01-02", "2026-01-01", "--to 2026-01-01"},
	} {
		if _, err := (Dates{test.from, test.to}).ticks(invoices); (err == nil) != (test.err == "") || err != nil && !strings.Contains(err.Error(), test.err) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
