// Records one fee for each customer and each month that has ended, even after missed ticks. See
// docs/recipes.md for the tables and the limits.

package samples

import (
	"context"
	"errors"
	"fmt"
	"time"
	_ "time/tzdata" // in case the runtime has no time zone data

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
)

const (
	monthLayout = "2006-01"
	maxWrites   = 99 // in one page
)

// billMonths is the job's handler. Pass the job's TimeZone, os.Getenv("FIRST_MONTH") and solotick.DynamoDB().
func billMonths(ctx context.Context, run *solotick.Run, timeZone, firstMonth string, db *dynamodb.Client) error {
	first, err := parseMonth("FIRST_MONTH", firstMonth)
	if err != nil {
		return err
	}
	zone, err := time.LoadLocation(timeZone)
	if err != nil {
		return err
	}
	if run.Tick.IsZero() {
		return errors.New("this job needs a tick: use --tick now")
	}

	months := endedMonths(first, run.Since.In(zone), run.Tick.In(zone))
	if len(months) == 0 {
		return nil
	}
	if len(months) > maxWrites {
		return fmt.Errorf("cannot bill %d months in one run: the limit is %d, so check FIRST_MONTH", len(months), maxWrites)
	}

	return solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) (writes []types.TransactWriteItem, next solotick.Key, err error) {
		page, err := db.Scan(ctx, &dynamodb.ScanInput{
			TableName: new("customers"), ExclusiveStartKey: after, ConsistentRead: new(true),
			Limit: new(int32(maxWrites / len(months))),
		})
		if err != nil {
			return nil, nil, err
		}

		for _, customer := range page.Items {
			fees, err := feesFor(customer, months)
			if err != nil {
				return nil, nil, fmt.Errorf("customer %s: %w", stringOf(customer["id"]), err)
			}
			writes = append(writes, fees...)
		}
		return writes, page.LastEvaluatedKey, nil
	})
}

// endedMonths returns the months that ended between two local times, but none before first. A month is
// represented by its start in UTC, which has no clock changes.
func endedMonths(first, since, tick time.Time) (months []time.Time) {
	start := time.Date(since.Year(), since.Month(), 1, 0, 0, 0, 0, time.UTC)
	if start.Before(first) {
		start = first
	}
	current := time.Date(tick.Year(), tick.Month(), 1, 0, 0, 0, 0, time.UTC)

	for month := start; month.Before(current); month = month.AddDate(0, 1, 0) {
		months = append(months, month)
	}
	return months
}

// feesFor returns the writes for the months in which the customer was subscribed. A late run also finds
// newer customers.
func feesFor(customer map[string]types.AttributeValue, months []time.Time) (fees []types.TransactWriteItem, err error) {
	first, err := parseMonth("firstMonth", stringOf(customer["firstMonth"]))
	if err != nil {
		return nil, err
	}
	last := months[len(months)-1]
	if value, hasLeft := customer["lastMonth"]; hasLeft {
		if last, err = parseMonth("lastMonth", stringOf(value)); err != nil {
			return nil, err
		}
	}
	price, ok := customer["price"].(*types.AttributeValueMemberN)
	if !ok {
		return nil, errors.New("invalid price: must be a number")
	}

	for _, month := range months {
		if month.Before(first) || month.After(last) {
			continue
		}
		fees = append(fees, types.TransactWriteItem{Update: &types.Update{
			TableName:                 new("fees"),
			Key:                       solotick.Key{"id": customer["id"], "month": &types.AttributeValueMemberS{Value: month.Format(monthLayout)}},
			UpdateExpression:          new("SET cents = if_not_exists(cents, :price)"), // a rerun keeps an existing fee
			ExpressionAttributeValues: map[string]types.AttributeValue{":price": price},
		}})
	}
	return fees, nil
}

func parseMonth(name, value string) (time.Time, error) {
	month, err := time.Parse(monthLayout, value)
	if err != nil {
		return time.Time{}, fmt.Errorf("invalid %s %q: must be a month, as YYYY-MM", name, value)
	}
	return month, nil
}

// stringOf returns the value of a string attribute, or "" for any other attribute.
func stringOf(attribute types.AttributeValue) string {
	if s, ok := attribute.(*types.AttributeValueMemberS); ok {
		return s.Value
	}
	return ""
}
