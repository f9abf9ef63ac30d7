package memclient

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// sent returns the request that a client with the given options sends. No request leaves the process.
func sent(t *testing.T, table string, options ...func(*dynamodb.Options)) (request *http.Request) {
	t.Helper()
	withoutRandomID := func(stack *middleware.Stack) error {
		_, err := stack.Build.Remove("ClientRequestID")
		return err
	}
	client := dynamodb.New(dynamodb.Options{
		Region:      Region,
		Credentials: credentials.NewStaticCredentialsProvider(DummyKey, DummyKey, ""),
		APIOptions:  []func(*middleware.Stack) error{withoutRandomID},
		HTTPClient: smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			request = r
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
		}),
	}, options...)
	synctest.Test(t, func(t *testing.T) { // every signature has the same time
		if _, err := client.DescribeTable(t.Context(), &dynamodb.DescribeTableInput{TableName: &table}); err != nil {
			t.Fatal(err)
		}
	})
	return request
}

func TestDynamoDBKeepsEndpointAndCredentialScope(t *testing.T) {
	describe := func(r *http.Request) string {
		scope, _, _ := strings.Cut(r.Header.Get("Authorization"), ",")
		return r.URL.String() + " " + r.Header.Get("X-Amz-Date") + " " + scope
	}
	for name, option := range map[string]func(*dynamodb.Options){
		"default":    func(*dynamodb.Options) {},
		"Region":     func(o *dynamodb.Options) { o.Region = "cn-north-1" },
		"endpoint":   func(o *dynamodb.Options) { o.BaseEndpoint = new("http://127.0.0.1:8000") },
		"FIPS":       func(o *dynamodb.Options) { o.EndpointOptions.UseFIPSEndpoint = aws.FIPSEndpointStateEnabled },
		"dual stack": func(o *dynamodb.Options) { o.EndpointOptions.UseDualStackEndpoint = aws.DualStackEndpointStateEnabled },
		"account": func(o *dynamodb.Options) {
			o.Credentials = credentials.StaticCredentialsProvider{Value: aws.Credentials{AccessKeyID: DummyKey, SecretAccessKey: DummyKey, AccountID: "111122223333"}}
		},
	} {
		for _, table := range []string{"locks", "arn:aws:dynamodb:us-east-1:111122223333:table/locks"} {
			got := describe(sent(t, table, DynamoDB, option))
			want := describe(sent(t, table, option))
			if got != want {
				t.Errorf("%s, table %s: got %q, want %q", name, table, got, want)
			}
		}
	}
}

func TestDynamoDBSkipsOnlyDummySignatures(t *testing.T) {
	for secret, wantValid := range map[string]bool{DummyKey: false, "other": true} {
		option := func(o *dynamodb.Options) {
			o.Credentials = credentials.NewStaticCredentialsProvider("id", secret, "")
		}
		got := sent(t, "locks", DynamoDB, option).Header.Get("Authorization")
		valid := sent(t, "locks", option).Header.Get("Authorization")
		if (got == valid) != wantValid {
			t.Errorf("secret %q: got %q, and the SDK sends %q; want equal: %t", secret, got, valid, wantValid)
		}
	}
}
