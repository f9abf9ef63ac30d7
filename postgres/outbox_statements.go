package postgres

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// This file has the statements that run for each message.

// query selects from the pending rows, whose alias is p. The line break ends any comment.
func (o Outbox[T]) query(columns, condition string) string {
	return "SELECT " + columns + " FROM (" + o.Pending + "\n) p WHERE " + condition
}

// isDue omits -infinity, which Go cannot represent.
const isDue = "p.due <= @until AND p.due <> '-infinity'"

// messageStatements has the statements of one run.
type messageStatements struct {
	row    statement // reads a message
	times  statement // reads the due times of an ID
	others statement // counts the due rows of all other IDs

	mark, reject markStatement
}

// markStatement is Mark or Reject.
type markStatement struct {
	statement
	trials *atomic.Int64
}

// isDigest reports whether the statement has the form WITH m AS (...) SELECT, which counts no rows.
func (m markStatement) isDigest() bool {
	return strings.HasSuffix(strings.ToUpper(strings.TrimRight(m.sql, "; \t\r\n")), "SELECT")
}

func (o Outbox[T]) statements(ctx context.Context) messageStatements {
	return messageStatements{
		row:    parse(ctx, o.query("*", "p.id = @id AND p.due = @due")),
		times:  parse(ctx, o.query("p.due", "p.id = @id AND isfinite(p.due)")),
		others: parse(ctx, o.query("count(*)", isDue+" AND p.id <> @id")),
		mark:   markStatement{parse(ctx, o.Mark+"\n"), new(atomic.Int64)}, // the line break ends any comment
		reject: markStatement{parse(ctx, o.Reject+"\n"), new(atomic.Int64)},
	}
}

// statement has positional arguments, because pgx would search for named ones in each call.
type statement struct {
	sql   string
	names []string // of $1, $2 and so on; empty for an unknown name
}

func parse(ctx context.Context, text string) statement {
	known := pgx.NamedArgs{"id": "id", "due": "due", "now": "now", "until": "until", "error": "error"}
	sql, args, _ := known.RewriteQuery(ctx, nil, text, nil) // only strict arguments can fail

	s := statement{sql: sql}
	for _, arg := range args {
		name, _ := arg.(string)
		s.names = append(s.names, name)
	}
	return s
}

// usesOnly reports whether a statement has all the required arguments, and no other but the optional ones and @now.
// pgx would pass NULL for an unknown name, with which a query selects nothing.
func (s statement) usesOnly(required []string, optional ...string) bool {
	allowed := slices.Concat(required, optional, []string{"now"})
	return containsAll(s.names, required) && containsAll(allowed, s.names)
}

func containsAll(all, some []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

func (s statement) queue(b *pgx.Batch, named pgx.NamedArgs) *pgx.QueuedQuery {
	args := make([]any, len(s.names))
	for i, name := range s.names {
		args[i] = named[name]
	}
	return b.Queue(s.sql, args...)
}

// prepareAfter is the number of a run's messages after which prepared statements are worth their requests.
const prepareAfter = 100

// request sends a batch. In a large run it prepares the statements, whose planning would be most of the server's work.
func (s *sender[T]) request(ctx context.Context, b *pgx.Batch) error {
	return s.db.AcquireFunc(ctx, func(conn *pgxpool.Conn) error {
		if s.mayPrepare && s.sql.mark.trials.Load() > prepareAfter {
			for _, q := range b.QueuedQueries {
				if _, err := conn.Conn().Prepare(ctx, q.SQL, q.SQL); err != nil { // sends a request only once
					return err
				}
			}
		}
		return conn.SendBatch(ctx, b).Close()
	})
}
