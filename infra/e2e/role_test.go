//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/functions"
)

// The order sweeper cannot acquire its lock with the nightly report's role.
func TestRoleCannotAccessOtherLocks(t *testing.T) {
	d := deployed
	sweeper := functions.OrderSweeper.Name
	code, err := zipped(root + "/dist/lambda/" + sweeper)
	if err != nil {
		t.Fatal(err)
	}
	const trespasser = "trespasser"
	_, err = d.functions.CreateFunction(t.Context(), &lambda.CreateFunctionInput{
		FunctionName: aws.String(trespasser), Runtime: types.RuntimeProvidedal2023, Handler: aws.String("bootstrap"),
		Timeout: aws.Int32(60), Code: &types.FunctionCode{ZipFile: code}, Role: d.configuration(t, functions.NightlyReport.Name).Role,
		Environment: &types.Environment{Variables: d.configuration(t, sweeper).Environment.Variables},
	})
	if err != nil {
		t.Fatal(err)
	}
	before := d.lockState(t, sweeper).Token
	_, failure := d.invoke(t, trespasser, delivery(newTick()))
	t.Log(failure)
	if !strings.Contains(failure, "AccessDenied") || !strings.Contains(failure, "dynamodb:UpdateItem") {
		t.Error("want AccessDenied for dynamodb:UpdateItem")
	}
	if after := d.lockState(t, sweeper).Token; after != before {
		t.Errorf("the token of the lock went from %d to %d", before, after)
	}
}
