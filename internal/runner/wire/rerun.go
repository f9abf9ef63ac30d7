package wire

import (
	"fmt"
	"maps"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// keyFinished is present in the rerun attribute after the rerun has completed its tick.
const keyFinished = "finished"

// Rerun is the value of the rerun attribute: a cursor with two more keys. A forced rerun stores
// its position there, so that it and a scheduled tick never replace each other's cursor.
type Rerun struct {
	ID     string // empty if the event had no ID
	Cursor Cursor
	Done   bool
	// InCursor means that an earlier release stored the rerun in the cursor attribute. The next
	// write of either attribute must move it.
	InCursor bool
}

// Unfinished reports whether the rerun has a position to resume from.
func (r Rerun) Unfinished() bool { return !r.Done && r.Cursor.Exists() }

// Value encodes the rerun.
func (r Rerun) Value() types.AttributeValue {
	m := maps.Clone(mapOf(r.Cursor.Value()))
	if r.ID != "" {
		m[KeyID] = attribute.String(r.ID)
	}
	if r.Done {
		m[keyFinished] = &types.AttributeValueMemberBOOL{Value: true}
	}
	return &types.AttributeValueMemberM{Value: m}
}

// ReadRerun returns the job's latest rerun, or the zero value if there is none.
func ReadRerun(item lockkit.Item) (Rerun, error) {
	done, _ := DoneTick(item) // callers report an invalid tick or cursor
	if c, _ := ReadCursor(item); c.Exists() && !c.IsOpen() && !c.Tick.After(done) {
		return Rerun{Cursor: c, InCursor: true}, nil
	}
	v := item[lockitem.AttrRerun]
	c, err := decodeCursor(v)
	if err != nil {
		return Rerun{}, fmt.Errorf("invalid lock attribute %q: %w; correct the attribute, or remove it to restart the rerun from its first page, which repeats its writes", lockitem.AttrRerun, err)
	}
	return Rerun{ID: text(mapOf(v)[KeyID]), Cursor: c, Done: mapOf(v)[keyFinished] != nil}, nil
}
