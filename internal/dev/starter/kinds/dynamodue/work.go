// Calls an API for each row that is due. A crash can repeat a call, with the same idempotency key.

package dynamodue

import (
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/dynamo"
)

// Row has the attributes that the job uses. The others stay unchanged.
type Row struct {
	ID     string `dynamodbav:"id"`
	Status string `dynamodbav:"status"` // the index's partition key
	Due    string `dynamodbav:"due"`    // the index's sort key
	Day    int    `dynamodbav:"day"`    // of each month, from 1 to 31
	Result string `dynamodbav:"result"` // of the latest call
}

// Job holds the handler's settings, which a test can replace.
type Job struct {
	DB           *dynamodb.Client
	Table        string
	Call, LookUp func(ctx context.Context, row Row, idempotencyKey string) (result string, err error)
}

// Work is the job's handler.
func (j Job) Work(ctx context.Context, run *solotick.Run) error {
	outbox := dynamo.Outbox[Row]{Table: j.Table, Index: "due", Pending: "pending", Claim: "sending", Mark: mark}
	return outbox.SendDue(ctx, run, j.DB, j.send)
}

// send records the call's result. That is stored even if the row is canceled, so set no status here.
func (j Job) send(ctx context.Context, row *Row, idempotencyKey string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	if dynamo.Canceled(ctx) { // an earlier attempt may have made the call
		result, err := j.LookUp(ctx, *row, idempotencyKey)
		if result != "" {
			row.Result = result
		}
		return err
	}

	row.Result, err = j.Call(ctx, *row, idempotencyKey)
	return err
}

// mark schedules the row after its call, unless the row is canceled.
func mark(row *Row, _ time.Time) {
	row.Due = nextMonth(row.Due, row.Day) // for a single message, instead: row.Status = "sent"
}

// nextMonth moves the date to that day of the next month, or to the last day of a shorter month.
// It keeps any time or #ID after the date.
func nextMonth(due string, day int) string {
	date, _ := time.Parse(time.DateOnly, due[:10]) // the outbox has validated it
	last := time.Date(date.Year(), date.Month()+2, 0, 0, 0, 0, 0, time.UTC)
	return fmt.Sprintf("%s-%02d%s", last.Format("2006-01"), min(day, last.Day()), due[10:])
}
