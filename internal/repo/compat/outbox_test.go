//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/postgres"
)

// storedOutbox is a stack's table and a PostgreSQL table, in the middle of an outbox's second tick. Both ticks have
// skipped items.
type storedOutbox struct {
	At    time.Time         `json:"at"`
	Items []json.RawMessage `json:"items"`
	Rows  []json.RawMessage `json:"rows"`
	Sent  []string          `json:"sent"` // the idempotency keys
}

const (
	mailRows        = 12
	sentWithoutHarm = 5 // the messages that precede the interruption
)

var invalidAddresses = []int{2, 5}

// mailDue gives the first tick three rows. The other rows are due in the reverse order of their IDs.
func mailDue(id int) time.Time {
	tick := tickAt(1)
	if id <= 3 {
		tick = tickAt(0)
	}
	return tick.Add(-time.Duration(id) * time.Minute)
}

// An outboxInterruption is what the service does in the middle of the tick, and when the recording is taken.
type outboxInterruption struct {
	err   error
	after time.Duration // since the tick, or 0 for during the request
}

// outboxInterruptions is keyed by the names in the recordings.
var outboxInterruptions = map[string]outboxInterruption{
	"died":    {err: simulation.ErrKilled},
	"failed":  {err: simulation.ErrDown, after: time.Second},
	"paging":  {err: simulation.ErrDown, after: 15 * time.Minute},
	"waiting": {err: singleton.RetryAfter(10 * time.Minute), after: time.Minute},
}

// mailer is an hourly job with a generated job's other settings. Its service delivers a repeated key again.
type mailer struct {
	*simulation.Installation
	database string
	sent     []string
	trouble  func() error // if set, it replaces the service after sentWithoutHarm messages
}

func withMailer(t *testing.T, start time.Time, test func(m *mailer)) {
	t.Helper()
	database := newSchema(t, "CREATE TABLE mail (id bigint PRIMARY KEY, due timestamptz NOT NULL, sent_at timestamptz)")

	simulation.Run(t, simulation.Options{CLI: simulatedCLI, Stack: true, Start: start}, func(s *simulation.Installation) {
		m := &mailer{Installation: s, database: database}
		s.Deploy(&simulation.Function{
			Name: "remind", Runtime: simulation.GoStack, Spec: `{"finishWithin":"1h"}`, Timeout: 5 * time.Minute,
			Schedule: simulation.Hourly, Variables: []string{"SOLOTICK_FIRST_RUN_BY="}, Work: m.work,
		})
		test(m)
	})
}

type mail struct {
	ID  int
	Due time.Time
}

func (m *mailer) work(ctx context.Context, run *singleton.Run) error {
	db, err := pgxpool.New(ctx, m.database)
	if err != nil {
		return err
	}
	defer db.Close()

	outbox := postgres.Outbox[mail]{
		Pending: "SELECT id, due FROM mail WHERE sent_at IS NULL",
		Mark:    "UPDATE mail SET sent_at = @now WHERE id = @id AND due = @due",
	}
	return outbox.SendDue(ctx, run, db, m.send)
}

func (m *mailer) send(_ context.Context, message mail, key string) error {
	time.Sleep(time.Second)
	switch {
	case slices.Contains(invalidAddresses, message.ID):
		return singleton.Skip(errors.New("invalid address"))
	case m.trouble != nil && len(m.sent) >= sentWithoutHarm:
		return m.trouble()
	}

	m.sent = append(m.sent, key)
	return nil
}

func (m *mailer) snapshot() storedOutbox {
	return storedOutbox{
		At: time.Now().UTC(), Items: scan(m.T, m.DB, installation.Name), Sent: slices.Clone(m.sent),
		Rows: query[json.RawMessage](m.T, m.database, "SELECT to_json(mail) FROM mail ORDER BY id"),
	}
}

func writeOutboxes(t *testing.T) map[string]storedOutbox {
	t.Helper()
	all := map[string]storedOutbox{}
	for name, interruption := range outboxInterruptions {
		withMailer(t, time.Time{}, func(m *mailer) { all[name] = interruption.record(m) })
	}
	return all
}

func (i outboxInterruption) record(m *mailer) (left storedOutbox) {
	for id := 1; id <= mailRows; id++ {
		query[any](m.T, m.database, "INSERT INTO mail VALUES ($1, $2)", id, mailDue(id))
	}

	m.trouble = func() error {
		if left.At.IsZero() {
			left = m.snapshot()
		}
		return i.err
	}
	m.Until(tickAt(1).Add(i.after))

	if i.after > 0 {
		return m.snapshot()
	}
	return left
}

func readOutboxes(t *testing.T, recorded map[string]storedOutbox) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		t.Run(name, func(t *testing.T) { withMailer(t, recorded[name].At, recorded[name].resume) })
	}
}

// resume lets the observer finish the tick, and then follows the changelog for the skipped items.
func (left storedOutbox) resume(m *mailer) {
	put(m.T, m.DB, installation.Name, left.Items)
	query[any](m.T, m.database, "INSERT INTO mail SELECT * FROM json_populate_recordset(NULL::mail, $1)", show(left.Rows))
	m.sent = slices.Clone(left.Sent)

	m.Until(tickAt(2).Add(-10 * time.Minute))
	var status struct{ Jobs []jobState }
	m.JSON(&status, "--stack", "solotick", "status")
	if done := status.Jobs[0].Done; !done.Equal(tickAt(1)) {
		m.Errorf("the last completed tick is %s, want %s", done, tickAt(1))
	}
	m.wantEachMessageOnce()

	query[any](m.T, m.database, "DELETE FROM mail WHERE sent_at IS NULL")
	m.Until(tickAt(2).Add(15 * time.Minute))
	m.closeSkippedItems()
	m.Want(0, "--stack solotick status --check")
	m.wantEachMessageOnce()

	for _, event := range m.Alerts() {
		if event.Action == "trigger" {
			m.Errorf("the job paged after the upgrade: %s", event.Cause)
		}
	}
}

var closeCommand = regexp.MustCompile(`(solotick .* --close .*--reason) \.\.\.`)

// closeSkippedItems follows `why`, which prints the command for one tick at a time.
func (m *mailer) closeSkippedItems() {
	for range 2 {
		if command := closeCommand.FindStringSubmatch(m.Shell("--stack solotick why remind").String()); command != nil {
			m.Want(0, command[1]+" upgraded")
		}
	}
}

func (m *mailer) wantEachMessageOnce() {
	m.Helper()
	var want []string
	for id := 1; id <= mailRows; id++ {
		if !slices.Contains(invalidAddresses, id) {
			want = append(want, fmt.Sprintf("remind/%d/%s", id, mailDue(id).Format(time.RFC3339)))
		}
	}

	slices.Sort(want)
	if got := slices.Sorted(slices.Values(m.sent)); !slices.Equal(got, want) {
		m.Errorf("the service got the keys %q, want %q", got, want)
	}
}
