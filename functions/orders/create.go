package orders

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

//go:embed tables.json
var tables []byte

// Table returns the definition of an orders table, including its indexes.
func Table(name string) dynamodb.CreateTableInput {
	var all []dynamodb.CreateTableInput
	_ = json.Unmarshal(tables, &all) // a test validates the embedded file
	in := all[0]
	in.TableName = aws.String(name)
	in.BillingMode = types.BillingModePayPerRequest
	return in
}

// CreateTable creates an orders table. It waits up to a minute for the table to become active,
// or until ctx is canceled.
func CreateTable(ctx context.Context, client *dynamodb.Client, table string) error {
	in := Table(table)
	if _, err := client.CreateTable(ctx, &in); err != nil {
		return fmt.Errorf("create table %q: %w", table, err)
	}
	wait := dynamodb.NewTableExistsWaiter(client, func(o *dynamodb.TableExistsWaiterOptions) {
		o.MinDelay = 100 * time.Millisecond
		o.MaxDelay = time.Second
	})
	if err := wait.Wait(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)}, time.Minute); err != nil {
		return fmt.Errorf("table %q was created but did not become active: %w", table, err)
	}
	return nil
}
