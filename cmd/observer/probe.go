package main

import (
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// probe tests the lock policy for `solotick install`. Only a request from a real function has
// the condition key lambda:SourceFunctionArn.
type probe struct {
	client      *dynamodb.Client
	locks, data string // table names
	bus         singleton.Publisher
	topics      *sns.Client
}

// handle tries each action of the policy on each partition key, in order.
func (p probe) handle(ctx context.Context, keys []string) ([]installation.Probe, error) {
	results := make([]installation.Probe, len(keys))
	for i, name := range keys {
		if arn.IsARN(name) {
			results[i] = p.publish(ctx, name)
			continue
		}

		key := probeKey(name)
		remove := aws.String("REMOVE probe")
		_, get := p.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &p.locks, Key: key})
		_, update := p.client.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: &p.locks, Key: key, UpdateExpression: remove})
		_, check := p.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{{
			ConditionCheck: &types.ConditionCheck{TableName: &p.locks, Key: key, ConditionExpression: aws.String("attribute_not_exists(probe)")},
		}}})

		// AWS does not document whether dynamodb:LeadingKeys also includes the other table's key.
		_, fenced := p.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
			{Update: &types.Update{TableName: &p.locks, Key: key, UpdateExpression: remove}},
			{Put: &types.Put{TableName: &p.data, Item: probeKey("data")}},
		}})

		r := &results[i]
		for action, err := range map[string]error{"GetItem": get, "UpdateItem": update, "ConditionCheckItem": check, installation.ProbeTransaction: fenced} {
			switch {
			case err == nil:
				r.Allowed = append(r.Allowed, action)
			case awserr.HasCode(err, "AccessDeniedException"):
				r.Denied = append(r.Denied, action)
			default:
				return nil, fmt.Errorf("%s on %s: %w", action, name, err)
			}
		}

		if update != nil {
			r.Reason = update.Error()
			continue
		}

		err := p.bus.Publish(ctx, events.RunStarted{Header: events.Header{Job: "probe", At: time.Now()}})
		if err == nil {
			r.Allowed = append(r.Allowed, installation.ProbeEvents)
		} else {
			r.Denied = append(r.Denied, installation.ProbeEvents)
		}
	}

	return results, nil
}

func (p probe) publish(ctx context.Context, topic string) installation.Probe {
	_, err := p.topics.Publish(ctx, &sns.PublishInput{
		TopicArn: &topic, Subject: aws.String("solotick: test message"), Message: aws.String("solotick install is testing this topic. No action is needed."),
	})
	if err != nil {
		return installation.Probe{Denied: []string{installation.ProbePublish}, Reason: err.Error()}
	}
	return installation.Probe{Allowed: []string{installation.ProbePublish}}
}

func probeKey(name string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: name}}
}
