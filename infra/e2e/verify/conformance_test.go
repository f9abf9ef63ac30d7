//go:build verify

package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/lockkit/locktest/conformance"
)

func (v *verification) conformance(ctx context.Context, t *testing.T) error {
	t.Helper()
	var options []conformance.Option
	if v.isRehearsal() && os.Getenv("DYNAMODB_IMPLEMENTATION") == "ministack" {
		options = append(options, conformance.Known("broken expressions", "ministack accepts some invalid expressions"))
		v.notef("expected to fail on this emulator: broken_expressions")
	}
	client := dynamodb.NewFromConfig(v.cfg, dynamodb.WithAPIOptions(v.recordTable))

	ran := 0
	ok := t.Run("conformance", func(t *testing.T) {
		// The suite requests a client for its table, and then for each check.
		conformance.Run(t, func(tb testing.TB) *dynamodb.Client { //nolint:contextcheck // the suite uses the test's context
			tb.Helper()
			if ctx.Err() != nil {
				tb.SkipNow()
			}
			if name, isCheck := strings.CutPrefix(tb.Name(), t.Name()+"/"); isCheck {
				fmt.Println("checking", name)
				ran++
				tb.Cleanup(func() {
					if tb.Failed() {
						v.notef("failed: %s", name)
					}
				})
			}
			return client
		}, options...)
	})

	v.notef("%d checks ran", ran)
	if !ok || ran == 0 {
		return errors.New("the conformance suite did not pass: its errors appear after the cleanup")
	}
	return nil
}

// recordTable is an SDK option that records the suite's table, which has a random name.
func (v *verification) recordTable(stack *middleware.Stack) error {
	record := func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		if create, ok := in.Parameters.(*dynamodb.CreateTableInput); ok {
			v.tables = append(v.tables, *create.TableName)
			fmt.Println("Creating a table. If the process is killed, also run:")
			v.printCommand(deleteTableCommand, *create.TableName)
		}
		return next.HandleInitialize(ctx, in)
	}
	return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("recordTable", record), middleware.Before)
}
