package canary

import (
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/stored"
)

// Another release of the CLI can clean up after an interrupted canary.
func TestStoredFormatOfRecord(t *testing.T) {
	locks := []string{"arn:aws:lambda:us-east-1:123456789012:function:" + installation.CanaryName("a1", "job")}
	literal := stored.Item{"pk": "CANARY#", "sk": "solotick-canary-a1-stack-097e5c07", "locks": &types.AttributeValueMemberSS{Value: locks}}
	want := []record{{id: "a1", locks: locks}}

	written := stored.NewTable(t)
	if err := (&Canary{db: written.Client}).save(t.Context(), want[0]); err != nil {
		t.Fatal(err)
	}
	written.Want(literal)

	reader := &Canary{db: stored.NewTable(t, literal).Client}
	if got, err := reader.records(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
