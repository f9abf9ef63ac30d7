package runapi

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest"
)

// recordingDB records the last request.
type recordingDB struct {
	*locktest.DB
	last *http.Request
}

func (w *recordingDB) Do(r *http.Request) (*http.Response, error) {
	w.last = r
	return w.DB.Do(r)
}

// A forwarded read must keep its destination, but be signed with the run's credentials.
func TestForwardSignsRequestAgain(t *testing.T) {
	db := &recordingDB{}
	w := newFixture(t, func(c *Config) {
		o := c.Client.Options()
		db.DB, _ = o.HTTPClient.(*locktest.DB)
		c.Client = dynamodb.New(o, func(o *dynamodb.Options) {
			o.HTTPClient = db
			o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
				return aws.Credentials{AccessKeyID: "own", SecretAccessKey: "x", SessionToken: "token"}, nil
			})
		})
	})
	for region, host := range map[string]string{
		"eu-central-1": "dynamodb.eu-central-1.amazonaws.com", "us-east-1": "dynamodb.us-east-1.amazonaws.com", "cn-north-1": "dynamodb.cn-north-1.amazonaws.com.cn",
	} {
		_, err := w.sdk("", func(o *dynamodb.Options) { o.Region = region }).Scan(t.Context(), &dynamodb.ScanInput{TableName: aws.String(data)})
		if err != nil {
			t.Fatal(err)
		}
		got := signatureOf(db.last)
		if db.last.URL.Host != host || got.key != "own" || got.region != region || got.service != "dynamodb" || db.last.Header.Get("X-Amz-Security-Token") != "token" || time.Since(got.time) > time.Minute {
			t.Errorf("%s: sent to %s as %+v", region, db.last.URL, got)
		}
	}
}

func TestSignatureOf(t *testing.T) {
	for header, want := range map[string]signature{
		"": {},
		"AWS4-HMAC-SHA256 Credential=AKIA/20261231/eu-central-1/dynamodb/aws4_request, SignedHeaders=host, Signature=00": {key: "AKIA", region: "eu-central-1", service: "dynamodb"},
		"AWS4-HMAC-SHA256 Credential=a/b/20261231/eu-central-1/sqs/aws4_request,SignedHeaders=host,Signature=00":         {key: "a/b", region: "eu-central-1", service: "sqs"},
		"AWS4-ECDSA-P256-SHA256 Credential=AKIA/20261231/dynamodb/aws4_request, SignedHeaders=host, Signature=00":        {key: "AKIA", service: "dynamodb"},
		"Basic YTpi": {},
	} {
		got := signatureOf(&http.Request{Header: http.Header{"Authorization": {header}, "X-Amz-Date": {"20261231T235959Z"}}})
		if !got.time.Equal(time.Date(2026, 12, 31, 23, 59, 59, 0, time.UTC)) {
			t.Errorf("signed at %s", got.time)
		}
		if got.time = (time.Time{}); got != want {
			t.Errorf("%s: %+v", header, got)
		}
	}
}

func TestRejectsOtherService(t *testing.T) {
	w := newFixture(t)
	for name, header := range map[string]http.Header{
		"sqs":              {"Authorization": {"AWS4-HMAC-SHA256 Credential=locktest/20261231/us-east-1/sqs/aws4_request, SignedHeaders=host"}},
		"DynamoDBStreams_": {"X-Amz-Target": {"DynamoDBStreams_20120810.GetRecords"}},
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.server.url, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Header = header
		_, err = w.server.operation(r)
		if err == nil || !strings.Contains(err.Error(), "is for "+name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
