package conformance

import (
	"io"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest"
)

// spy records whether request bodies implement io.WriterTo.
type spy struct {
	*locktest.DB
	writerTo bool
}

func (s *spy) Do(r *http.Request) (*http.Response, error) {
	_, s.writerTo = r.Body.(io.WriterTo)
	return s.DB.Do(r)
}

func TestPlainBodiesHideWriteTo(t *testing.T) {
	s := &spy{DB: locktest.New()}
	client := s.Client(func(o *dynamodb.Options) { o.HTTPClient = s })
	list := func(client *dynamodb.Client) bool {
		if _, err := client.ListTables(t.Context(), &dynamodb.ListTablesInput{Limit: aws.Int32(1)}); err != nil {
			t.Fatal(err)
		}
		return s.writerTo
	}
	if !list(client) {
		t.Error("SDK request bodies no longer implement WriteTo: remove withPlainBodies")
	}
	if list(withPlainBodies(client)) {
		t.Error("WriteTo is visible")
	}
}
