package playground

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/state"
	"github.com/solotick/solotick/lockkit"
)

// Each local command has a separate lock table, and a new lock derives its first token from
// the clock. `solotick invoke` would therefore get a higher token than a `solotick up` that
// started earlier. A fenced resource outside DynamoDB would then reject every write from
// `solotick up`. To prevent this, the commands of a project share their highest tokens.

// recordToken saves a job's current fencing token to a file, so that other solotick commands
// in the same project continue from that token.
func (p *Playground) recordToken(job string, token int64) {
	if p.options.Tokens == "" {
		return
	}
	if previous, _ := p.tokens.Swap(job, token); previous == token {
		return
	}
	_ = state.Tokens(p.options.Tokens).Record(job, token) // best effort: the cache directory may be read-only
}

// adoptTokens raises each lock's fencing token to the highest token that any solotick command
// in this project has used for that job. It acts only if r is an UpdateItem request, because
// that operation acquires locks.
func (p *Playground) adoptTokens(r *http.Request) {
	if p.options.Tokens == "" || !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateItem") {
		return
	}
	for _, j := range p.jobs().current {
		job := j.Spec.Name
		highest := state.Tokens(p.options.Tokens).Highest(job)
		stored, _ := p.tokens.Load(job)
		own, known := stored.(int64)
		lockIsNew := known && own == 0 // its first token will come from the clock
		if highest <= own || lockIsNew {
			continue
		}
		if err := p.raiseToken(r.Context(), job, highest); err != nil && r.Context().Err() == nil {
			p.Board.AddLine(job, "trouble", "cannot raise the fencing token: "+err.Error())
		}
	}
}

// raiseToken raises the token of a free lock. A held lock keeps its token, because the holder's
// writes are conditional on it.
func (p *Playground) raiseToken(ctx context.Context, job string, token int64) error {
	var client *dynamodb.Client // not p.Client, whose requests pass through adoptTokens
	if db := p.Endpoint.Memory(); db != nil {
		client = db.Client()
	} else {
		client = endpoint.NewClient(p.options.Endpoint)
	}
	locks, err := lockkit.New(client, p.Locks, lockOptions...)
	if err != nil {
		return err
	}
	key, err := locks.Key(job)
	if err != nil {
		return err
	}
	_, err = client.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: aws.String(p.Locks), Key: key,
		UpdateExpression:          aws.String("SET #fence = :token"),
		ConditionExpression:       aws.String("#fence < :token AND attribute_not_exists(#owner)"),
		ExpressionAttributeNames:  map[string]string{"#fence": lockitem.AttrFence, "#owner": lockitem.AttrOwner},
		ExpressionAttributeValues: lockkit.Item{":token": attribute.Number(token)},
	})
	if _, unchanged := errors.AsType[*types.ConditionalCheckFailedException](err); unchanged {
		return nil
	}
	return err
}
