// Package jobs has the handlers that the outbox benchmarks measure. Each calls a function for every due row of the table
// "messages".
package jobs

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/dynamo"
	"github.com/solotick/solotick/postgres"
)

// Pending selects the unsent rows on PostgreSQL.
const Pending = "SELECT id, due FROM messages WHERE sent_at IS NULL AND rejection IS NULL"

// Row is a message on PostgreSQL.
type Row struct {
	ID  int64
	Due time.Time
}

// Postgres returns a handler with the statements of a generated due job.
func Postgres(workers int, call func()) func(context.Context, *solotick.Run, *pgxpool.Pool) error {
	outbox := postgres.Outbox[Row]{
		Pending:     Pending,
		Mark:        "UPDATE messages SET sent_at = @now WHERE id = @id AND due = @due",
		Reject:      "UPDATE messages SET rejection = @error WHERE id = @id AND due = @due",
		Concurrency: workers,
	}
	return func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
		return outbox.SendDue(ctx, run, db, func(context.Context, Row, string) error {
			call()
			return nil
		})
	}
}

type item struct {
	Phase string `dynamodbav:"phase,omitempty"`
}

// Dynamo returns a handler whose mark removes the row from its index.
func Dynamo(db *dynamodb.Client, workers int, call func()) func(context.Context, *solotick.Run) error {
	outbox := dynamo.Outbox[item]{
		Table: "messages", Index: "due", Pending: "pending", Claim: "sending", Concurrency: workers,
		Mark: func(m *item, _ time.Time) { m.Phase = "" },
	}
	return func(ctx context.Context, run *solotick.Run) error {
		return outbox.SendDue(ctx, run, db, func(context.Context, *item, string) error {
			call()
			return nil
		})
	}
}
