package alert

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/ownitems"
)

const (
	keyPrefix  = "ALERT#"
	attrRecord = "record"    // S, a Record as JSON
	maxTurn    = time.Minute // limits how long a writer that crashed blocks the others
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

// Exclusively calls write with the current records, while no other poll does. If another poll is
// writing, Exclusively does nothing, and the next poll finds any change that remains.
func (s Store) Exclusively(ctx context.Context, write func(context.Context, map[string]Record) error) error {
	return s.inTurn(ctx, func(ctx context.Context) error {
		records, err := s.Load(ctx)
		if err != nil {
			return err
		}
		return write(ctx, records)
	})
}

// Keys returns the partition keys of the store's items, without those of its [Incidents].
func (s Store) Keys() []string { return []string{keyPrefix + s.Scope, s.turnKey()} }

// turnKey returns the partition key of the lock that writers take; see [Store.inTurn].
func (s Store) turnKey() string { return keyPrefix + s.Scope + "#writer" }

// inTurn calls write while it holds the store's turn, a lock that expires after maxTurn. If another
// writer has the turn, inTurn returns nil without calling write.
func (s Store) inTurn(ctx context.Context, write func(context.Context) error) error {
	now := time.Now()
	end := now.Add(maxTurn)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	acquired, err := s.Table.TakeTurn(ctx, s.turnKey(), "writer", now, end)
	if !acquired {
		return err // nil if another writer has the turn
	}
	defer s.Table.EndTurn(ctx, s.turnKey(), "writer", end)
	return write(ctx)
}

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
