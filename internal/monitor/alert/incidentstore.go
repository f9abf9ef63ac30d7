package alert

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/conditional"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit"
)

// Incidents stores one [Incident] per job, next to the records of a [Store].
type Incidents struct{ store Store }

// Incidents returns the store of the same observer's incidents.
func (s Store) Incidents() Incidents {
	s.Scope += "#incidents"
	return Incidents{store: s}
}

const attrVersion = "version" // S, Incident.Version

// Load returns the incidents by lock name. It omits invalid items, which the next Change replaces.
func (s Incidents) Load(ctx context.Context) (map[string]Incident, error) {
	stored, err := ownitems.Query[Incident](ctx, s.store.Table, keyPrefix+s.store.Scope, attrRecord)
	if err != nil {
		return nil, fmt.Errorf("read incidents: %w", err)
	}
	incidents := map[string]Incident{}
	for _, in := range stored {
		if in.Record.Job.Name != "" {
			incidents[in.Record.Job.Name] = in
		}
	}
	return incidents, nil
}

// Exclusively calls publish, unless another check is publishing events. It does not wait for
// [Store.Exclusively], or delay it.
func (s Incidents) Exclusively(ctx context.Context, publish func(context.Context) error) error {
	return s.store.Exclusively(ctx, func(ctx context.Context) (bool, error) { return false, publish(ctx) })
}

// Change stores the result of change, if change reports true. If another check has written the
// incident since it was loaded, Change calls change again with that check's result.
//
// It fails after five such conflicts.
func (s Incidents) Change(ctx context.Context, lock string, loaded Incident, change func(Incident) (Incident, bool)) error {
	const attempts = 5
	return conditional.Retry(attempts, func(conflict *conditional.ConflictError) error {
		if conflict != nil { // the previous attempt found another check's write
			loaded = decodeIncident(conflict.Item)
		}
		next, changed := change(loaded)
		if !changed {
			return nil
		}
		if err := s.put(ctx, lock, next, loaded.Version); err != nil {
			return fmt.Errorf("save the incident of job %q in table %q: %w", next.Record.Name(), s.store.Table.Name, err)
		}
		return nil
	})
}

// decodeIncident returns an item's incident. Of an invalid item, it keeps only the version, so that
// a write can replace the item.
func decodeIncident(item lockkit.Item) Incident {
	var in Incident
	text, _ := attribute.Text(item[attrRecord])
	if json.Unmarshal([]byte(text), &in) != nil {
		in = Incident{}
	}
	in.Version, _ = attribute.Text(item[attrVersion])
	return in
}

// put writes an incident with a new version, if the stored item has the expected version or none.
func (s Incidents) put(ctx context.Context, lock string, in Incident, expected string) error {
	in.Version = rand.Text()
	text, err := json.Marshal(in)
	if err != nil {
		return err
	}
	item := s.store.Table.Key(keyPrefix+s.store.Scope, lock)
	item[attrRecord] = attribute.String(string(text))
	item[attrVersion] = attribute.String(in.Version)
	expected = cmp.Or(expected, "none") // a new incident has no version, and "none" matches no stored version
	_, err = s.store.Table.Client.PutItem(ctx, &dynamodb.PutItemInput{
		TableName:                           &s.store.Table.Name,
		Item:                                item,
		ConditionExpression:                 new("attribute_not_exists(#v) OR #v = :v"),
		ExpressionAttributeNames:            map[string]string{"#v": attrVersion},
		ExpressionAttributeValues:           lockkit.Item{":v": attribute.String(expected)},
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	})
	return err
}

// Delete deletes an incident. If the incident has changed since it was loaded, Delete keeps it and
// returns nil.
func (s Incidents) Delete(ctx context.Context, in Incident) error {
	_, err := s.store.Table.Client.DeleteItem(ctx, &dynamodb.DeleteItemInput{
		TableName:                 &s.store.Table.Name,
		Key:                       s.store.Table.Key(keyPrefix+s.store.Scope, in.Record.Job.Name),
		ConditionExpression:       new("#v = :v"),
		ExpressionAttributeNames:  map[string]string{"#v": attrVersion},
		ExpressionAttributeValues: lockkit.Item{":v": attribute.String(in.Version)},
	})
	if err != nil && !conditional.Failed(err) { // a failed condition means that the incident has changed or is gone
		return fmt.Errorf("delete the incident of job %q in table %q: %w", in.Record.Name(), s.store.Table.Name, err)
	}
	return nil
}
