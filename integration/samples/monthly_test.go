package samples

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/integration/periods"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func monthlyProgram(story periods.Story) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			return billMonths(ctx, run, story.Zone, story.First, p.Client())
		}
	}
}

// Sample: integration/samples/monthly.go.
func TestMonthlyRecipeBillsEachMonthOnce(t *testing.T) {
	for _, spec := range periodJobs {
		for _, story := range periods.Months() {
			t.Run(spec.Name+"/"+story.Zone, func(t *testing.T) {
				singletontest.Test(t, func(w *singletontest.World) {
					fees := periods.NewFees(w.T, w.Client())
					must(w.T, story.Run(sequence.InWorld(w, spec, monthlyProgram(story)), fees.Check))
				})
			})
		}
	}
}

// earlierMonthlyProgram is the recipe as it was before package period, without its validation. Users have
// copies of it, so do not change it.
func earlierMonthlyProgram(story periods.Story) singletontest.Program {
	first, _ := time.Parse("2006-01", story.First)
	zone, _ := time.LoadLocation(story.Zone)

	return func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			months := earlierEndedMonths(first, run.Since.In(zone), run.Tick.In(zone))
			if len(months) == 0 {
				return nil
			}

			return solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) (writes []types.TransactWriteItem, next solotick.Key, err error) {
				page, err := p.Client().Scan(ctx, &dynamodb.ScanInput{
					TableName: new("customers"), ExclusiveStartKey: after, ConsistentRead: new(true),
					Limit: new(int32(99 / len(months))),
				})
				if err != nil {
					return nil, nil, err
				}

				for _, customer := range page.Items {
					writes = append(writes, earlierFees(customer, months)...)
				}
				return writes, page.LastEvaluatedKey, nil
			})
		}
	}
}

func earlierEndedMonths(first, since, tick time.Time) (months []string) {
	start := time.Date(since.Year(), since.Month(), 1, 0, 0, 0, 0, time.UTC)
	if start.Before(first) {
		start = first
	}
	current := time.Date(tick.Year(), tick.Month(), 1, 0, 0, 0, 0, time.UTC)

	for month := start; month.Before(current); month = month.AddDate(0, 1, 0) {
		months = append(months, month.Format("2006-01"))
	}
	return months
}

func earlierFees(customer map[string]types.AttributeValue, months []string) (fees []types.TransactWriteItem) {
	last, hasLeft := customer["lastMonth"]
	for _, month := range months {
		if month < stringOf(customer["firstMonth"]) || (hasLeft && month > stringOf(last)) {
			continue
		}
		fees = append(fees, types.TransactWriteItem{Update: &types.Update{
			TableName:                 new("fees"),
			Key:                       solotick.Key{"id": customer["id"], "month": &types.AttributeValueMemberS{Value: month}},
			UpdateExpression:          new("SET cents = if_not_exists(cents, :price)"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":price": customer["price"]},
		}})
	}
	return fees
}

func TestMonthlyRecipeCanReplaceEarlierRecipe(t *testing.T) {
	for _, story := range periods.Months() {
		singletontest.Test(t, func(w *singletontest.World) {
			fees := periods.NewFees(w.T, w.Client())
			earlier := sequence.InWorld(w, periodJobs[1], earlierMonthlyProgram(story))
			current := sequence.InWorld(w, periodJobs[1], monthlyProgram(story))
			must(w.T, story.Run(periods.Alternate(earlier, current), fees.Check))
		})
	}
}

func TestMonthlyRecipeSurvivesCrashes(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	t.Parallel()
	story := periods.Months()[0]
	first := time.Date(2024, 2, 1, 3, 0, 0, 0, time.UTC)

	for _, spec := range periodJobs {
		var fees *periods.Fees
		singletontest.CrashEverywhere(t, spec, monthlyProgram(story),
			func(*singletontest.World) error { return fees.Check(story.Through("2024-04"), 0) },
			singletontest.Setup(func(w *singletontest.World) { fees = periods.NewFees(w.T, w.Client()) }),
			singletontest.Ticks(first, first.AddDate(0, 3, 0)), alwaysDeliverNextTick())
	}
}

func TestMonthlyRecipeLosesNoFeeToInvalidInput(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		fees := periods.NewFees(w.T, w.Client())
		spec := periodJobs[0]
		story := periods.Months()[0]
		billFrom := func(first string) error {
			return periods.Tick(sequence.InWorld(w, spec, monthlyProgram(periods.Story{Zone: story.Zone, First: first})), "2024-03-01T03:00:00Z")
		}

		for _, first := range []string{"", "YYYY-MM", "2024-1", "2023-13", "2023-11-01"} {
			wantErrorText(w.T, billFrom(first), fmt.Sprintf("invalid first month %q", first))
		}
		wantErrorText(w.T, billFrom("2015-11"), "cannot bill 100 months")
		wantErrorText(w.T, w.Deliver(spec, monthlyProgram(story), events.Tick{}).Err, "needs a tick")

		for _, attribute := range []string{"firstMonth", "lastMonth", "price"} {
			repair := fees.Corrupt(attribute, "2024-02-15")
			wantErrorText(w.T, billFrom(story.First), "customer joins: invalid "+attribute)
			repair()
		}

		must(w.T, billFrom(story.First))
		must(w.T, fees.Check(story.Through("2024-02"), 0))
	})
}
