package dynamo

// This file has the two writes of a message: the claim, and the update that removes it.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
)

// maxConflicts limits the attempts to update a row whose attributes the application keeps changing.
const maxConflicts = 20

// updateItem returns the row instead of an error if the condition fails. A deleted row is empty.
func (t *table) updateItem(ctx context.Context, e entry, in *dynamodb.UpdateItemInput) (old row, applied bool, err error) {
	in.TableName = &t.name
	in.Key = e.key
	in.ReturnValuesOnConditionCheckFailure = types.ReturnValuesOnConditionCheckFailureAllOld

	out, err := t.db.UpdateItem(ctx, in, func(o *dynamodb.Options) { // the application may cancel in a transaction
		o.Retryer = retry.AddWithErrorCodes(o.Retryer, "TransactionConflictException")
	})
	if conflict, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		return conflict.Item, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	return out.Attributes, true, nil
}

// claimRow returns the row with its new or earlier claim, or nil if it has neither this outbox's claim nor the listed state.
func (t *table) claimRow(ctx context.Context, e entry) (stored row, isNew bool, err error) {
	claim := attribute.String(t.claimPrefix() + e.due.text)
	stored, applied, err := t.updateItem(ctx, e, &dynamodb.UpdateItemInput{
		UpdateExpression:         new("SET #claim = if_not_exists(#claim, :claim)"),
		ConditionExpression:      new("begins_with(#claim, :prefix) OR (attribute_not_exists(#claim) AND #state = :pending AND #due = :due)"),
		ExpressionAttributeNames: map[string]string{"#claim": t.claim, "#state": t.stateKey, "#due": t.dueKey},
		ExpressionAttributeValues: row{
			":prefix": attribute.String(t.claimPrefix()), ":claim": claim, ":pending": attribute.String(t.pending), ":due": t.dueValue(e),
		},
		ReturnValues: types.ReturnValueAllOld,
	})

	switch {
	case applied && t.hasClaim(stored):
		return stored, false, nil
	case applied:
		stored[t.claim] = claim
		return stored, true, nil
	case t.awaits(stored, e):
		return nil, false, fmt.Errorf("%w with %s = %q: give each outbox of a row its own Claim", errOtherClaim, t.claim, textOf(stored[t.claim]))
	default: // without an error, the index was outdated
		return nil, false, err
	}
}

// update has the versions of a row that [table.store] chooses from.
type update struct {
	entry
	stored   row // before the edits
	recorded row // with the edits of send, or nil
	marked   row // with the edits of send and of Mark or Reject, or nil
}

// isMarked reports whether a row lacks none of the edits of send and Mark.
func (u update) isMarked(current row) bool {
	return u.marked != nil && maps.EqualFunc(current, mergeEntries(rebase, current, u.stored, u.marked), equal)
}

// updated is the result of [table.store].
type updated struct {
	row       row  // empty if it was deleted
	omitsMark bool // the last attempt to write it had no mark
}

// store writes a row's edits and removes its claim. If the application has changed the row, store tries again with the
// edits that remain.
//
// The claim can be gone, because the SDK repeats an update whose response is lost, or because the row was given up,
// replaced or deleted. A row that is no longer pending then still gets the edits of send, unless it has them already.
func (t *table) store(ctx context.Context, u update) (updated, error) {
	result := updated{row: u.stored}
	for range maxConflicts {
		current := result.row
		if len(current) == 0 {
			return result, nil
		}
		isOurs := equal(current[t.claim], u.stored[t.claim])
		if !isOurs && (t.isPending(current) || u.isMarked(current)) {
			return result, nil
		}

		result.omitsMark = u.marked == nil || !t.awaits(current, u.entry)
		edited := u.marked
		if result.omitsMark {
			edited = u.recorded
		}

		next := maps.Clone(current)
		if edited != nil {
			next = mergeEntries(rebase, current, u.stored, edited)
		}
		if isOurs {
			delete(next, t.claim)
		}
		if maps.EqualFunc(current, next, equal) {
			return result, nil
		}

		old, applied, err := t.updateItem(ctx, u.entry, t.changeInput(current, next))
		if applied || err != nil {
			result.row = next
			return result, err
		}
		result.row = old
	}
	return updated{}, errContended
}

// changeInput writes the attributes that differ. It requires that they, the claim and the index's keys are still current.
func (t *table) changeInput(current, next row) *dynamodb.UpdateItemInput {
	guarded := []string{t.keys[0], t.claim, t.stateKey, t.dueKey} // the key keeps a deleted row from returning
	all := slices.Concat(guarded, slices.Collect(maps.Keys(current)), slices.Collect(maps.Keys(next)))
	slices.Sort(all)

	names, values := map[string]string{}, row{}
	var conditions, sets, removes []string
	for _, name := range slices.Compact(all) {
		changes := !equal(current[name], next[name])
		if !changes && !slices.Contains(guarded, name) {
			continue
		}

		n := strconv.Itoa(len(names))
		names["#"+n] = name
		if current[name] == nil {
			conditions = append(conditions, "attribute_not_exists(#"+n+")")
		} else {
			values[":old"+n] = current[name]
			conditions = append(conditions, "#"+n+" = :old"+n)
		}

		if changes && next[name] == nil {
			removes = append(removes, "#"+n)
		} else if changes {
			values[":new"+n] = next[name]
			sets = append(sets, "#"+n+" = :new"+n)
		}
	}

	var clauses []string
	if len(sets) > 0 {
		clauses = append(clauses, "SET "+strings.Join(sets, ", "))
	}
	if len(removes) > 0 {
		clauses = append(clauses, "REMOVE "+strings.Join(removes, ", "))
	}
	return &dynamodb.UpdateItemInput{
		UpdateExpression: new(strings.Join(clauses, " ")), ConditionExpression: new(strings.Join(conditions, " AND ")),
		ExpressionAttributeNames: names, ExpressionAttributeValues: values,
	}
}
