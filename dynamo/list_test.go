package dynamo

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/seed"
)

var zones = []string{"UTC", "America/Los_Angeles", "America/Sao_Paulo", "Pacific/Pago_Pago", "Asia/Kolkata", "Pacific/Kiritimati"}

func drawTable(t *rapid.T) *table {
	zone, err := time.LoadLocation(rapid.SampledFrom(zones).Draw(t, "zone"))
	if err != nil {
		t.Fatal(err)
	}
	return &table{zone: zone}
}

// drawTime is near a day on which São Paulo had no midnight.
func drawTime(t *rapid.T) time.Time {
	return time.Date(2001, 10, 12, 0, 30*rapid.IntRange(0, 200).Draw(t, "half hours"), 0, 0, time.UTC)
}

func drawSortKey(t *rapid.T) string {
	layout := rapid.SampledFrom([]string{time.DateOnly, time.RFC3339, "2006-01-02T15:04:05.000-07:00"}).Draw(t, "layout")
	return drawTime(t).Format(layout) + rapid.StringMatching(`(#.*)?`).Draw(t, "id")
}

func TestNextDueRangePassesOnlyFutureRows(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		table, until := drawTable(t), drawTime(t)
		keys := rapid.SliceOfN(rapid.Custom(drawSortKey), 30, 30).Draw(t, "keys")
		slices.Sort(keys)

		for i, key := range keys {
			d := table.parseDue(key)
			if d.invalid != nil {
				t.Fatal(d.invalid)
			}
			if !d.time.After(until) {
				continue
			}

			from := table.nextDueRange(d, until)
			if from != "" && from <= key {
				t.Fatalf("the list returns from %q to %q", key, from)
			}
			for _, passed := range keys[i:] {
				if (from == "" || passed < from) && !table.parseDue(passed).time.After(until) {
					t.Fatalf("the list goes from %q to %q, and so passes %q", key, from, passed)
				}
			}
		}
	})
}

// Otherwise a row would be in the wrong place of the index.
func TestValidDueTimeStartsWithItsSortableForm(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`2001-[01]?[0-3]-[0-3]?[01]([T ][0-2]?[0-4]:[036]0:00([.,]5)?(Z|[+-]0[01]:00)?)?(#.*)?`).Draw(t, "text")
		d := drawTable(t).parseDue(text)

		want := d.keyTime.Format("2006-01-02T15:04:05")
		if d.isDate {
			want = d.keyTime.Format(time.DateOnly)
		}
		if d.invalid == nil && text[:len(want)] != want {
			t.Fatalf("%q is read as %s", text, want)
		}
	})
}

func TestListOfEndlessBacklogIsBounded(t *testing.T) {
	queries, rows := 0, 0
	endless := middleware.InitializeMiddlewareFunc("endless", func(_ context.Context, in middleware.InitializeInput, _ middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		queries++
		var out dynamodb.QueryOutput
		for range *in.Parameters.(*dynamodb.QueryInput).Limit {
			rows++
			out.LastEvaluatedKey = row{"id": attribute.String(strconv.Itoa(rows)), "status": attribute.String("active"), "due": attribute.String("2001-01-01")}
			out.Items = append(out.Items, out.LastEvaluatedKey)
		}
		return middleware.InitializeOutput{Result: &out}, middleware.Metadata{}, nil
	})
	db := dynamodb.New(dynamodb.Options{}, dynamodb.WithAPIOptions(func(stack *middleware.Stack) error { return stack.Initialize.Add(endless, middleware.Before) }))
	table := &table{db: db, keys: []string{"id"}, stateKey: "status", dueKey: "due", zone: time.UTC}

	list, next, err := table.list(t.Context(), "", time.Now(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(len(list), rows, queries), "5000 5000 7"; got != want {
		t.Errorf("got the listed rows, read rows and queries %s, want %s", got, want)
	}
	if want := list[len(list)-1].Position; next != want {
		t.Errorf("the next list starts at %s, want %s", next, want)
	}
}
