package wire

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
)

// Addition builds the expressions that a run adds to a write of its lease.
type Addition lockhook.Addition

// NewAddition returns an empty Addition.
func NewAddition() *Addition {
	return &Addition{Names: map[string]string{}, Values: map[string]types.AttributeValue{}}
}

// Put adds a SET clause. It defines the alias #attr and the placeholder :attr.
func (a *Addition) Put(attr string, value types.AttributeValue) {
	a.Set = append(a.Set, "#"+attr+" = :"+attr)
	a.Names["#"+attr] = attr
	a.Values[":"+attr] = value
}

// Delete adds a REMOVE clause. It defines the alias #attr.
func (a *Addition) Delete(attr string) {
	a.Remove = append(a.Remove, "#"+attr)
	a.Names["#"+attr] = attr
}

// Require adds a condition with AND. It does not parenthesize a lone condition, because DynamoDB
// rejects redundant parentheses.
func (a *Addition) Require(condition string) {
	if a.Condition != "" {
		condition = "(" + a.Condition + ") AND (" + condition + ")"
	}
	a.Condition = condition
}

// RequireNotPaused makes the write fail if the job is paused or the pause attribute is
// malformed. The pause's expiry is compared with the local clock. Clock skew is harmless here,
// because it only makes the job resume early or late.
func (a *Addition) RequireNotPaused(now time.Time) {
	a.Require("attribute_not_exists(#paused) OR #paused.#until <= :now")
	a.Names["#paused"] = lockitem.AttrPaused
	a.Names["#until"] = KeyUntil
	a.Values[":now"] = attribute.Number(now.UnixMilli())
}

// RequireNotStopped makes the write fail if the holder of the token was asked to stop.
func (a *Addition) RequireNotStopped(token int64) {
	a.Require("attribute_not_exists(#stop.#token) OR #stop.#token <> :token")
	a.Names["#stop"] = lockitem.AttrStop
	a.Names["#token"] = KeyToken
	a.Values[":token"] = attribute.Number(token)
}
