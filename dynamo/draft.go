package dynamo

import (
	"errors"
	"fmt"
	"maps"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"

	"github.com/solotick/solotick/internal/base/attribute"
)

// draft is a row that the user's functions edit as a message.
type draft[T any] struct {
	table *table
	entry entry

	message T
	stored  row
	before  row // the message's attributes before any edit
}

// newDraft gives the message the entry's state and due time, even if the row has since been canceled.
func newDraft[T any](t *table, e entry, stored row) (*draft[T], error) {
	claimed := maps.Clone(stored)
	claimed[t.stateKey] = attribute.String(t.pending)
	claimed[t.dueKey] = t.dueValue(e)

	d := &draft[T]{table: t, entry: e, stored: stored}
	if err := errors.Join(e.due.invalid, attributevalue.UnmarshalMap(claimed, &d.message)); err != nil {
		return nil, fmt.Errorf("%w %T: %w%s", errMisfit, d.message, err, dueFieldAdvice[T](t.dueKey, claimed))
	}
	if e.due.inMilliseconds && isTime[T](t.dueKey) {
		return nil, fmt.Errorf("dynamo: %s has milliseconds, which a time.Time reads as seconds: make its field an int64", t.dueKey)
	}

	var err error
	d.before, err = attributevalue.MarshalMap(d.message)
	return d, err
}

func dueFieldAdvice[T any](dueKey string, r row) string {
	if isTime[T](dueKey) && !decodes[T](row{dueKey: r[dueKey]}) {
		return fmt.Sprintf(": %s is a date or has an ID, so make its field a string", dueKey)
	}
	return ""
}

// isTime reports whether T decodes an attribute as a time.
func isTime[T any](name string) bool {
	return decodes[T](row{name: attribute.String("2001-01-01T00:00:00Z")}) && !decodes[T](row{name: attribute.String("text")})
}

func decodes[T any](r row) bool { return attributevalue.UnmarshalMap(r, new(T)) == nil }

// edited returns the whole row with the message's edits, except to the given attributes.
func (d *draft[T]) edited(except ...string) (row, error) {
	after, err := attributevalue.MarshalMap(d.message)
	if err != nil {
		return nil, err
	}

	edited := mergeEntries(applyEdit, d.stored, d.before, after)
	for _, name := range except {
		delete(edited, name)
		if value := d.stored[name]; value != nil {
			edited[name] = value
		}
	}
	return edited, nil
}

// recorded returns the row with the edits of send. It omits the index's keys, which would undo a cancellation or a new
// due time, or remove a rejected row from the queue.
func (d *draft[T]) recorded() (row, error) {
	t := d.table
	return d.edited(append([]string{t.claim, t.stateKey, t.dueKey}, t.keys...)...)
}

// marked applies Mark or Reject, and returns the row with all edits. It fails unless the entry then leaves the queue.
func (d *draft[T]) marked(mark func(*T)) (row, error) {
	t, e := d.table, d.entry
	mark(&d.message)
	marked, err := d.edited(t.claim)
	if err != nil {
		return nil, err
	}

	next := t.entry(marked, t.dueKey)
	switch {
	case next.id != e.id:
		return nil, errors.New("dynamo: Mark must not change the row's key")
	case marked[t.stateKey] != nil && textOf(marked[t.stateKey]) == "":
		return nil, fmt.Errorf("dynamo: Mark empties %s, which an index does not allow: tag its field omitempty", t.stateKey)
	case marked[t.dueKey] != nil && next.due.invalid != nil:
		return nil, fmt.Errorf("dynamo: after Mark, %w", next.due.invalid)
	case marked[t.dueKey] != nil && !equal(marked[t.dueKey], t.dueValue(next)):
		return nil, fmt.Errorf("dynamo: Mark changes the type of %s, which its index does not allow: give its field the attribute's type", t.dueKey)
	case !t.isPending(marked):
		return marked, nil
	case next.due.inMilliseconds != e.due.inMilliseconds: // the index would sort it before or after all others
		return nil, fmt.Errorf("dynamo: Mark changes %s from %s to %s: keep its unit", t.dueKey, e.due.text, next.due.text)
	case !next.due.time.After(e.due.time):
		return nil, fmt.Errorf("dynamo: Mark did not mark the row: it must change %s, or set a later %s", t.stateKey, t.dueKey)
	default:
		return marked, nil
	}
}
