package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
)

// creditTemplate has the lock guide's function, which shares the lock table of a job.
const creditTemplate = `{"Resources": {
	"LocksTable84FB9352": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
		"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
		"AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "S"}]}},
	"Shop": {"Type": "AWS::Serverless::SimpleTable", "Properties": {"PrimaryKey": {"Name": "pk", "Type": "String"}}},
	"Other": {"Type": "AWS::Serverless::SimpleTable"},
	"Refill": {"Type": "AWS::Lambda::Function", "Properties": {"Description": "singleton job refill",
		"Environment": {"Variables": {"SOLOTICK_LOCK_TABLE": {"Ref": "LocksTable84FB9352"}, "SHOP_TABLE": {"Ref": "Other"}}}}},
	"CreditFunction1A2B3C4D": {"Type": "AWS::Lambda::Function", "Properties": {"Timeout": 30,
		"Environment": {"Variables": {"CUSTOMER_LOCK_TABLE": {"Ref": "LocksTable84FB9352"}, "SHOP_TABLE": {"Ref": "Shop"}}}}}}}`

func TestInvokeRunsFunctionThatIsNotAJob(t *testing.T) {
	slow.SkipIfShort(t)
	template := filepath.Join(t.TempDir(), "shop.template.json")
	if err := os.WriteFile(template, []byte(creditTemplate), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	t.Chdir("../../examples/go-job")
	invoke := "invoke --schema " + template + " ./credit"

	w.want(exitOK, invoke+` {"customer":"ada","amount":5}`)
	if strings.TrimSpace(w.out) != "5" {
		t.Errorf("got the response %q, want 5", w.out)
	}
	w.want(exitFailed, invoke+` {"amount":"five"}`, `"errorMessage"`)

	for _, args := range []string{invoke, invoke + " {} --crash", "up ./credit"} {
		w.want(exitCannotRun, args, "is a Lambda function, but not a job", "credit EVENT")
	}
	w.want(exitCannotRun, "invoke ./credit/... {}", "no job found")
	w.want(exitCannotRun, "invoke ../../internal/repo/pack {}", "is not a job")
}
