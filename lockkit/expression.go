package lockkit

import (
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
)

// The expressions of the lock's own writes. Every attribute stands behind an alias:
// owner, at, until and others are reserved words. The extension's aliases do not begin
// with "#lk", nor its placeholders with ":lk".
const (
	setAcquire = "#lkt = :lkt, #lko = :lko, #lkv = :lkv, #lkl = :lkl, #lka = :lka, #lkf = if_not_exists(#lkf, :lkb) + :lk1"
	setRenew   = "#lkv = :lkv, #lka = :lka"

	removeHolder = "#lko, #lkl, #lkh, #lka, #lku"

	// An acquire takes no item that is not a lock, and no lock whose token cannot be raised.
	ifLock = "attribute_not_exists(#lkp) OR #lkt = :lkt AND (attribute_not_exists(#lkf) OR #lkf < :lkm) AND "
	ifFree = "attribute_not_exists(#lko)"
	ifSeen = "(" + ifFree + " OR #lko = :lkso AND #lkv = :lksv)"
	ifGone = "(" + ifFree + " OR #lko = :lkso AND #lkv = :lksv AND #lku.#lko = :lkso)"

	// A write of a lease wants the lock to be still its own: its owner, its token, and a
	// record version that it wrote itself.
	ifOwner  = "#lko = :lko"
	ifHolder = ifOwner + " AND #lkf = :lkf"
)

// expression is a write without its values.
type expression struct {
	set, remove, condition string
	names                  map[string]string
}

// kind is what the expression of a write depends on, besides the LockTable's options.
type kind struct {
	verb     Verb // 0 for an acquire that gives back what it may have got
	extended bool // an extension takes part, and the record of the run is its own
	noTTL    bool // the item must not expire
	until    bool // an acquire that says when its process is gone
	labelled bool // an acquire that names its holder
	takeover takeover
	versions int // of a renewal or release: how many record versions it may find
}

// takeover is whom an acquire may take the lock from.
type takeover int

const (
	takeoverNone takeover = iota // the lock must be free
	takeoverSeen                 // from the holder as it was seen
	takeoverGone                 // the same, and the holder must itself have said when it is gone
)

func (t *LockTable) expression(k kind) *expression {
	e := &expression{remove: removeHolder, names: map[string]string{}}
	switch k.verb {
	case VerbAcquire:
		e.set, e.remove = setAcquire, ""
		e.condition = ifLock + [...]string{ifFree, ifSeen, ifGone}[k.takeover]
	case VerbRenew:
		e.set, e.remove = setRenew, ""
		e.condition = ifVersions(k.versions)
	case VerbRelease:
		e.condition = ifVersions(k.versions)
	default:
		e.condition = ifOwner
	}
	// What some writes set, to the placeholder of the same name, others remove.
	for _, a := range [...]struct {
		alias     string
		used, set bool
	}{
		{"#lkh", k.verb == VerbAcquire, k.labelled},
		{"#lku", k.verb == VerbAcquire, k.until},
		{"#lke", t.cfg.ttl != "", !k.noTTL},
		{"#lkr", k.verb != VerbRenew && !k.extended, false}, // it describes a holder who is gone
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
		{"#lkt", AttrType},
		{"#lko", AttrOwner},
		{"#lkv", AttrVersion},
		{"#lkl", AttrLease},
		{"#lka", AttrAt},
		{"#lkf", AttrFence},
		{"#lkh", AttrHolder},
		{"#lku", AttrUntil},
		{"#lkr", AttrRun},
		{"#lke", t.cfg.ttl},
	} {
		if strings.Contains(text, a[0]) {
			e.names[a[0]] = a[1]
		}
	}
	return e
}

// ifVersions is the condition that the lock is still the lease's own, which has written
// so many record versions.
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

// updateItem makes the request of a write: the expression of its kind, with what the
// extension adds, and its values.
func (t *LockTable) updateItem(k kind, ext Extension, w *Write, values Item) (*dynamodb.UpdateItemInput, error) {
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
	switch {
	case k.verb == VerbAcquire || ext != nil && k.verb == VerbRelease:
		returns = types.ReturnValueAllOld
	case ext != nil:
		returns = types.ReturnValueAllNew // what others put on the item arrives with it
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
