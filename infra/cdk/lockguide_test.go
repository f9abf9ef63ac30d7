package cdk_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const lockGuide = "../../docs/lock.md"

// guideResource holds the template properties that the lock guide's test reads.
type guideResource struct {
	Type       string
	Properties struct {
		Environment             struct{ Variables map[string]any }
		KeySchema               []types.KeySchemaElement
		AttributeDefinitions    []types.AttributeDefinition
		TimeToLiveSpecification struct{ AttributeName string }
		PolicyDocument          struct{ Statement []map[string]any }
	}
}

// The guide's function runs with only the tables and variables of the guide's stack.
func TestLockGuideFunction(t *testing.T) {
	source, err := os.ReadFile("../../examples/go-job/credit/main.go")
	if err != nil {
		t.Fatal(err)
	}
	function := readme.Build(t, "../..", string(source))
	resources := synthesizeLockGuide(t)

	// Each table gets its logical ID as its name.
	db := dynamotest.New()
	env := map[string]string{}
	var statements []map[string]any
	for id, r := range resources {
		statements = append(statements, r.Properties.PolicyDocument.Statement...)
		for name, value := range r.Properties.Environment.Variables {
			env[name] = strings.Trim(fmt.Sprint(resolve(value)), "${}")
		}
		if r.Type != "AWS::DynamoDB::GlobalTable" {
			continue
		}
		_, err := db.Client().CreateTable(t.Context(), &dynamodb.CreateTableInput{
			TableName: aws.String(id), BillingMode: types.BillingModePayPerRequest,
			KeySchema: r.Properties.KeySchema, AttributeDefinitions: r.Properties.AttributeDefinitions,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	locks, shop := env["CUSTOMER_LOCK_TABLE"], env["SHOP_TABLE"]

	t.Run("permissions", func(t *testing.T) {
		w := &world{T: t}
		var got []string
		for _, s := range statements {
			for _, action := range list(s["Action"]) {
				if strings.HasPrefix(action, "dynamodb:") {
					got = append(got, w.permission(action, strings.Join(list(resolve(s["Resource"])), ","), s["Condition"]))
				}
			}
		}
		customerLocks := " ${" + locks + `.Arn} {"ForAllValues:StringLike":{"dynamodb:LeadingKeys":"LOCK#customer/*"},"Null":{"dynamodb:LeadingKeys":"false"}}`
		want := []string{
			"dynamodb:ConditionCheckItem" + customerLocks, "dynamodb:GetItem" + customerLocks, "dynamodb:UpdateItem" + customerLocks,
			"dynamodb:GetItem ${" + shop + ".Arn}", "dynamodb:PutItem ${" + shop + ".Arn}",
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("permissions:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})

	t.Run("new table", func(t *testing.T) {
		// Slow reads make the invocations overlap, so that they would lose updates without the lock.
		db.Inject(dynamotest.Fault{Operation: "GetItem", Table: shop, Count: -1, Kind: dynamotest.FaultDelay, Wait: 200 * time.Millisecond})
		if got, want := credit(t, function, db, env, "ada", 3), []string{"10", "15", "5"}; !slices.Equal(got, want) {
			t.Errorf("balances = %v, want %v", got, want)
		}
		stored, err := db.Client().Scan(t.Context(), &dynamodb.ScanInput{TableName: aws.String(locks)})
		if err != nil || len(stored.Items) != 1 {
			t.Fatalf("locks = %v, %v; want one", stored, err)
		}
		lock := stored.Items[0]
		if key, _ := lock["pk"].(*types.AttributeValueMemberS); key == nil || key.Value != "LOCK#customer/ada" {
			t.Errorf("the lock has the key %v, which the policy does not allow", key)
		}
		if ttl := resources[locks].Properties.TimeToLiveSpecification.AttributeName; lock[ttl] == nil {
			t.Errorf("the lock lacks the table's TTL attribute %q", ttl)
		}
	})
}

// synthesizeLockGuide runs the guide's CDK app, and returns its resources by logical ID.
func synthesizeLockGuide(t *testing.T) map[string]guideResource {
	t.Helper()
	assembly := t.TempDir()
	app := exec.CommandContext(t.Context(), readme.Build(t, "..", readme.Block(t, lockGuide, "file: infra/main.go")))
	app.Dir = "../../examples/go-job" // has the directory credit
	app.Env = append(os.Environ(), "CDK_OUTDIR="+assembly)
	if out, err := app.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text, err := os.ReadFile(filepath.Join(assembly, "shop.template.json"))
	if err != nil {
		t.Fatal(err)
	}
	var template struct{ Resources map[string]guideResource }
	if err := json.Unmarshal(text, &template); err != nil {
		t.Fatal(err)
	}
	return template.Resources
}

// credit invokes the function n times concurrently with the amount 5. It returns the responses,
// sorted as text.
func credit(t *testing.T, function string, db *dynamotest.DB, env map[string]string, customer string, n int) []string {
	t.Helper()
	server := httptest.NewServer(db)
	defer server.Close()
	env["AWS_ENDPOINT_URL"] = server.URL
	env["AWS_EC2_METADATA_DISABLED"] = "true"
	service := lambda.New(lambda.Options{Region: "eu-central-1"})
	defer service.Close()
	if err := service.Create(lambda.Function{Name: "credit", Bootstrap: function, Timeout: time.Minute, Env: env}); err != nil {
		t.Fatal(err)
	}
	responses := make([]string, n)
	var invocations sync.WaitGroup
	for i := range n {
		invocations.Go(func() {
			result, err := service.Invoke(t.Context(), "credit", fmt.Appendf(nil, `{"customer": %q, "amount": 5}`, customer))
			if err != nil {
				t.Error(err)
			}
			responses[i] = strings.TrimSpace(string(result.Payload))
		})
	}
	invocations.Wait()
	slices.Sort(responses)
	return responses
}
