package alert

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/monitor/ownitems"
)

const (
	keyPrefix  = "ALERT#"
	attrRecord = "record"    // S, a Record as JSON
	maxTurn    = time.Minute // limits how long a writer that crashed blocks the others
)

// SNS suspends an email subscription that receives more than ten messages a second. The writer's turn limits all
// invocations of an observer to half of that rate, which leaves room for alarms and other publishers.
const (
	// MessagesPerTurn is the most messages that a writer may send in one turn.
	MessagesPerTurn = 5
	// Cooldown is how long the turn stays taken after a writer has sent messages.
	Cooldown = time.Second
)

// Store keeps one item per job. The partition key is "ALERT#" plus Scope, and the sort key is
// the job's lock name.
type Store struct {
	Table ownitems.Table
	Scope string // separates observers that share a table
}

// Load returns the records by lock name.
func (s Store) Load(ctx context.Context) (map[string]Record, error) {
	stored, err := ownitems.Query[Record](ctx, s.Table, keyPrefix+s.Scope, attrRecord)
	if err != nil {
		return nil, fmt.Errorf("read alert states: %w", err)
	}
	records := map[string]Record{}
	for _, r := range stored {
		if r.Job.Name != "" {
			records[r.Job.Name] = r
		}
	}
	return records, nil
}

// Read returns one job's record, or the zero value if the job has none. Unlike [Store.Load], it needs only
// dynamodb:GetItem, which the commands require anyway.
func (s Store) Read(ctx context.Context, lock string) (Record, error) {
	return ownitems.ReadItem[Record](ctx, s.Table, keyPrefix+s.Scope, lock, attrRecord)
}

// Exclusively calls write while it holds the writer's turn. If the turn is taken, Exclusively does nothing and
// returns nil. If write reports that it has tried to send a message, the next turn starts only after [Cooldown].
// Exclusively does not wait for that time.
func (s Store) Exclusively(ctx context.Context, write func(context.Context) (sent bool, _ error)) error {
	now := time.Now()
	end := now.Add(maxTurn)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()

	acquired, err := s.Table.TakeTurn(ctx, s.turnKey(), "writer", now, end)
	if !acquired {
		return err // nil if another writer has the turn
	}

	sent, err := write(ctx)
	if sent {
		_, _ = s.Table.TakeTurn(ctx, s.turnKey(), "writer", end, time.Now().Add(Cooldown)) // after an error, the turn expires
	} else {
		s.Table.EndTurn(ctx, s.turnKey(), "writer", end)
	}
	return err
}

// Keys returns the partition keys of the store's items, without those of its [Incidents].
func (s Store) Keys() []string { return []string{keyPrefix + s.Scope, s.turnKey()} }

// turnKey returns the partition key of the lock that writers take; see [Store.Exclusively].
func (s Store) turnKey() string { return keyPrefix + s.Scope + "#writer" }

// Save stores a record. If the record's State is Disappeared, Save deletes the stored item
// instead.
func (s Store) Save(ctx context.Context, r Record) (err error) {
	if r.State == Disappeared {
		err = s.Table.Delete(ctx, keyPrefix+s.Scope, r.Job.Name)
	} else {
		err = s.Table.Put(ctx, keyPrefix+s.Scope, r.Job.Name, attrRecord, r)
	}
	if err != nil {
		return fmt.Errorf("save alert state of job %q: %w", r.Name(), err)
	}
	return nil
}
