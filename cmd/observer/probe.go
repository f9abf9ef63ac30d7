package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/deployed/installation"
)

// probe tests the lock policy for `solotick install`. Only a request from a real function has
// the condition key lambda:SourceFunctionArn.
type probe struct {
	client *dynamodb.Client
	table  string
}

// handle tries each action of the policy on each partition key, in order.
func (p probe) handle(ctx context.Context, keys []string) ([]installation.Probe, error) {
	results := make([]installation.Probe, len(keys))
	for i, name := range keys {
		key := map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: name}}
		_, get := p.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &p.table, Key: key})
		_, update := p.client.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: &p.table, Key: key, UpdateExpression: aws.String("REMOVE probe")})
		_, check := p.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{{
			ConditionCheck: &types.ConditionCheck{TableName: &p.table, Key: key, ConditionExpression: aws.String("attribute_not_exists(probe)")},
		}}})
		for action, err := range map[string]error{"GetItem": get, "UpdateItem": update, "ConditionCheckItem": check} {
			switch api, ok := errors.AsType[smithy.APIError](err); {
			case err == nil:
				results[i].Allowed = append(results[i].Allowed, action)
			case ok && api.ErrorCode() == "AccessDeniedException":
				results[i].Denied = append(results[i].Denied, action)
			default:
				return nil, fmt.Errorf("%s on %s: %w", action, name, err)
			}
		}
	}
	return results, nil
}
