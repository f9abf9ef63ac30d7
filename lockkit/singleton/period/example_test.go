package period_test

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

// A nightly report misses the ticks of March 3 and 4. The next run reports all three days that have ended.
func ExampleCalendar_Each() {
	days := period.Calendar{Unit: period.Day, TimeZone: "UTC", First: "2026-03-01"}
	report := func(ctx context.Context, run *singleton.Run) error {
		return days.Each(ctx, run, func(_ context.Context, day period.Period) error {
			fmt.Println("on", run.Tick.Format("January 2"), "report", day.Key)
			return nil
		})
	}
	spec := job.Spec{Name: "report", Schedule: "cron(0 4 * * ? *)", FinishWithin: 6 * time.Hour}

	// In a function, call solotick.Start(spec, report) instead of the code below.
	ctx := context.Background()
	client := locktest.New().Client() // an in-memory DynamoDB
	if err := locktest.CreateTable(ctx, client, "locks", "pk", "sk"); err != nil {
		panic(err)
	}
	locks, err := lockkit.New(client, "locks")
	if err != nil {
		panic(err)
	}

	for _, day := range []int{2, 5} {
		tick := events.Tick{Time: time.Date(2026, time.March, day, 4, 0, 0, 0, time.UTC)}
		if _, err := singleton.Do(ctx, locks, spec, tick, report); err != nil {
			panic(err)
		}
	}
	// Output:
	// on March 2 report 2026-03-01
	// on March 5 report 2026-03-02
	// on March 5 report 2026-03-03
	// on March 5 report 2026-03-04
}

// Select a period's rows from Start to End, because a day does not always have 24 hours.
func ExampleCalendar_Ended() {
	days := period.Calendar{Unit: period.Day, TimeZone: "Europe/Berlin", First: "2026-03-01"}
	run := singleton.NewRun( // in a handler, use its run
		time.Date(2026, time.March, 28, 4, 0, 0, 0, time.UTC),
		time.Date(2026, time.March, 30, 4, 0, 0, 0, time.UTC),
	)

	ended, err := days.Ended(run)
	if err != nil {
		panic(err)
	}
	for _, day := range ended {
		fmt.Println(day.Key, "starts at", day.Start.Format(time.RFC3339), "and lasts", day.End.Sub(day.Start))
	}
	// Output:
	// 2026-03-28 starts at 2026-03-27T23:00:00Z and lasts 24h0m0s
	// 2026-03-29 starts at 2026-03-28T23:00:00Z and lasts 23h0m0s
}
