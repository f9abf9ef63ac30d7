package wire

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/lockkit"
)

const keyOutbox = "outbox"

// Outbox is what the latest run of an outbox has found. Only reports read it.
//
// It is a part of [Skips], because a count in the cursor would look like progress. A run stores it with each checkpoint,
// so the counts can miss the last second of a run that has crashed.
type Outbox struct {
	Tick  time.Time // zero if the job's loop is not an outbox
	Claim string    // the attribute that claims a DynamoDB row, or "" for PostgreSQL

	Sent    int  // the rows that all runs of the tick have sent
	Failing int  // the rows that have failed with an ordinary error in that run
	More    bool // that run has left due rows untried
}

// Exists reports whether the job's loop is an outbox.
func (o Outbox) Exists() bool { return !o.Tick.IsZero() }

func (o Outbox) value() types.AttributeValue {
	m := lockkit.Item{KeyTick: timeValue(o.Tick)}
	putCount(m, "sent", o.Sent)
	putCount(m, "failing", o.Failing)
	if o.Claim != "" {
		m["claim"] = attribute.String(o.Claim)
	}
	if o.More {
		m["more"] = &types.AttributeValueMemberBOOL{Value: true}
	}
	return &types.AttributeValueMemberM{Value: m}
}

func readOutbox(v types.AttributeValue) Outbox {
	m := mapOf(v)
	return Outbox{Tick: readTime(m[KeyTick]), Claim: text(m["claim"]), Sent: count(m["sent"]), Failing: count(m["failing"]), More: m["more"] != nil}
}
