package access

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/installation"
)

// finishedTest lets a test run a log's cleanup, and collects the errors that the log reports.
type finishedTest struct {
	testing.TB
	cleanup func()
	err     error
}

func (f *finishedTest) Cleanup(cleanup func()) { f.cleanup = cleanup }
func (f *finishedTest) Error(args ...any)      { f.err = args[0].(error) }

// record returns the file that a test writes if a partitioned job sends the input, and the test's error.
func record(t *testing.T, input any) (path string, err error) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "requests")
	t.Setenv(Variable, path)

	test := &finishedTest{TB: t}
	NewLog(test).Record(Caller{Role: PartitionedJob, Roles: map[string]string{"export": PartitionedJob}}, input)
	test.cleanup()
	return path, test.err
}

func TestLogRecordsOnlyLockTableItemsOfTransaction(t *testing.T) {
	key := map[string]types.AttributeValue{"pk": attribute.String("LOCK#export#p01")}
	path, err := record(t, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
		{Put: &types.Put{TableName: new("shop")}},
		{ConditionCheck: &types.ConditionCheck{TableName: new(installation.Name), Key: key}},
	}})
	if err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got Request
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatalf("want one request, got %s: %v", text, err)
	}

	want := Request{
		Role: PartitionedJob, Action: "dynamodb:ConditionCheckItem", Resource: ARN("dynamodb", "table/"+installation.Name),
		Context: Context{LeadingKeys: {"LOCK#partitioned-job#p01"}}, Test: t.Name(),
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLogFailsTestIfRequestCannotBeTranslated(t *testing.T) {
	values := map[string]types.AttributeValue{":pk": attribute.String("RUN#export")}
	for name, test := range map[string]struct {
		input any
		want  error
	}{
		"operation without a resource": {&dynamodb.ListTablesInput{}, errUnknownOperation},
		"operation on a table":         {&dynamodb.ScanInput{TableName: new(installation.Name)}, errUnknownOperation},
		"item without the key":         {&dynamodb.GetItemInput{TableName: new(installation.Name)}, errUnknownKey},
		"unknown transaction item":     {&dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{{}}}, errUnknownOperation},
		"query of an index":            {&dynamodb.QueryInput{IndexName: new("by-time"), ExpressionAttributeValues: values}, errUnknownKey},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := record(t, test.input); !errors.Is(err, test.want) {
				t.Errorf("got the error %v, want %v", err, test.want)
			}
		})
	}
}
