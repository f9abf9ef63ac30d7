package lockkit

import (
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
)

// Expressions for lock writes. All attributes use aliases because names such as owner and at
// are reserved words. Extensions cannot use the prefixes "#lk" and ":lk".
const (
	setAcquire = "#lkt = :lkt, #lko = :lko, #lkv = :lkv, #lkl = :lkl, #lka = :lka"
	setToken   = "#lkf = if_not_exists(#lkf, :lkb) + :lk1"
	setRenew   = "#lkv = :lkv, #lka = :lka"

	removeHolder = "#lko, #lkl, #lkh, #lka"

	// Conditions for an acquire. ifLock requires that the item is missing, or is a lock whose
	// token can be incremented without overflow.
	ifLock = "attribute_not_exists(#lkp) OR #lkt = :lkt AND (attribute_not_exists(#lkf) OR #lkf < :lkm) AND "
	ifFree = "attribute_not_exists(#lko)"
	ifSeen = "(" + ifFree + " OR #lko = :lkso AND #lkv = :lksv)"

	// Conditions for writes by the holder. They check that the item still has the lease's owner ID
	// and, for ifHolder, its token.
	ifOwner  = "#lko = :lko"
	ifHolder = ifOwner + " AND #lkf = :lkf"
)

// expression holds the update clauses, condition and attribute aliases of a write.
type expression struct {
	set, remove, condition string
	names                  map[string]string
}

// writeKind holds the properties of a write that determine its expression.
type writeKind struct {
	verb     lockhook.Verb // 0 for the cleanup write that releaseUnconfirmed sends
	extended bool          // the lease has an Extension, which manages lockitem.AttrRun
	noTTL    bool          // the item must not expire
	labeled  bool          // the acquire sets lockitem.AttrHolder
	takeover bool          // the acquire may replace the observed owner and version
	versions int           // number of record versions that a renewal or release accepts
	floor    floor
}

// floor says whether an acquire expects the stored token to have reached the value passed to
// [TokenAbove]. Update expressions have no max function, so each case needs a different write.
type floor int

const (
	floorNone    floor = iota
	floorReached       // the lock is new, or its token is at least the TokenAbove value
	floorAbove         // the stored token is below the TokenAbove value
)

func (t *LockTable) expression(k writeKind) *expression {
	e := &expression{remove: removeHolder, names: map[string]string{}}
	switch k.verb {
	case lockhook.VerbAcquire:
		e.set, e.remove = join(setAcquire, setToken), ""
		e.condition = ifLock + ifFree
		if k.takeover {
			e.condition = ifLock + ifSeen
		}
		switch k.floor {
		case floorReached:
			e.condition += " AND (attribute_not_exists(#lkf) OR #lkf >= :lkg)"
		case floorAbove:
			e.set = join(setAcquire, "#lkf = :lkg + :lk1")
			e.condition = "(" + e.condition + ") AND #lkf < :lkg"
		case floorNone:
		}
	case lockhook.VerbRenew:
		e.set, e.remove = setRenew, ""
		e.condition = ifVersions(k.versions)
	case lockhook.VerbRelease:
		e.condition = ifVersions(k.versions)
	default:
		e.condition = ifOwner
	}

	// Set or remove each optional attribute. The value of alias "#x" is in placeholder ":x".
	for _, a := range [...]struct {
		alias     string
		used, set bool
	}{
		{"#lkh", k.verb == lockhook.VerbAcquire, k.labeled},
		{"#lke", t.cfg.ttl != "", !k.noTTL},
		// Without an extension, remove any lockitem.AttrRun that an earlier holder left.
		{"#lkr", k.verb != lockhook.VerbRenew && !k.extended, false},
	} {
		switch {
		case !a.used:
		case a.set:
			e.set = join(e.set, a.alias+" = :"+a.alias[1:])
		default:
			e.remove = join(e.remove, a.alias)
		}
	}

	text := e.set + e.remove + e.condition
	for _, a := range [...][2]string{
		{"#lkp", t.cfg.partitionKey},
		{"#lkt", lockitem.AttrType},
		{"#lko", lockitem.AttrOwner},
		{"#lkv", lockitem.AttrVersion},
		{"#lkl", lockitem.AttrLease},
		{"#lka", lockitem.AttrAt},
		{"#lkf", lockitem.AttrFence},
		{"#lkh", lockitem.AttrHolder},
		{"#lkr", lockitem.AttrRun},
		{"#lke", t.cfg.ttl},
	} {
		if strings.Contains(text, a[0]) {
			e.names[a[0]] = a[1]
		}
	}
	return e
}

// ifVersions returns a condition that is true if the item has the lease's owner and token, and its
// record version equals one of n placeholders.
func ifVersions(n int) string {
	placeholders := ""
	for i := range n {
		placeholders = join(placeholders, versionPlaceholder(i))
	}
	return ifHolder + " AND #lkv IN (" + placeholders + ")"
}

func versionPlaceholder(i int) string { return fmt.Sprintf(":lkc%02d", i) }

func join(list string, more ...string) string {
	if list != "" {
		more = append([]string{list}, more...)
	}
	return strings.Join(more, ", ")
}

func update(set, remove string) string {
	switch {
	case set == "":
		return "REMOVE " + remove
	case remove == "":
		return "SET " + set
	default:
		return "SET " + set + " REMOVE " + remove
	}
}

// updateItem builds the request for a write, including the extension's additions.
func (t *LockTable) updateItem(k writeKind, ext lockhook.Extension, w *lockhook.Write, values Item) (*dynamodb.UpdateItemInput, error) {
	if t.cfg.ttl != "" && !k.noTTL {
		values[":lke"] = attribute.Number(w.Sent.Add(t.cfg.retention).Unix())
	}

	k.extended = ext != nil
	e := t.expression(k)
	if ext != nil {
		if err := e.extend(ext.Add(*w), values); err != nil {
			return nil, err
		}
	}

	returns := types.ReturnValueNone
	extendedRelease := ext != nil && k.verb == lockhook.VerbRelease
	switch {
	case k.verb == lockhook.VerbAcquire || extendedRelease:
		returns = types.ReturnValueAllOld
	case ext != nil:
		returns = types.ReturnValueAllNew // lets the extension see changes by other writers
	}

	return &dynamodb.UpdateItemInput{
		TableName:                           &t.table,
		Key:                                 t.key(w.Lock),
		UpdateExpression:                    new(update(e.set, e.remove)),
		ConditionExpression:                 &e.condition,
		ExpressionAttributeNames:            e.names,
		ExpressionAttributeValues:           values,
		ReturnValues:                        returns,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}, nil
}
