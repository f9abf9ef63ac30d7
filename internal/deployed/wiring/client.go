package wiring

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/internal/deployed/httpclient"
)

// The clients are made from Lambda's environment, without the SDK's config package.
// That package finds profiles, SSO sessions and instance roles, none of which a
// function has; without it the binary has 0.79 of the size and the cold start takes
// 0.8 of the time, every time. This is the one place where less library serves the
// user more. What it gives up: AWS_CA_BUNDLE, shared config files, and retry
// settings from the environment.

// Client makes the client for DynamoDB that the environment describes. It sends
// nothing by itself, and where the environment lacks something that it needs, it
// refuses each request with that: one that went to AWS in the place of a mistyped
// endpoint would do harm.
func Client() *dynamodb.Client { return client(os.LookupEnv) }

func client(lookup func(string) (string, bool)) *dynamodb.Client {
	var s settings
	options := []func(*middleware.Stack) error{withoutHeaders}
	if err := read(lookup, s.connection()); err != nil {
		options = append(options, refusing(err))
	}
	return dynamodb.New(dynamodb.Options{
		Region: s.region, Credentials: s.credentials(), BaseEndpoint: base(s.dynamoDB),
		HTTPClient: httpclient.PlainBodies(awshttp.NewBuildableClient()), AppID: appID(s.logStream),
		APIOptions: options,
	})
}

// refusing answers each request with an error, before anything tries again.
func refusing(err error) func(*middleware.Stack) error {
	return func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Refusing", func(context.Context, middleware.InitializeInput, middleware.InitializeHandler) (out middleware.InitializeOutput, _ middleware.Metadata, _ error) {
			return out, middleware.Metadata{}, err
		}), middleware.Before)
	}
}

// withoutHeaders keeps the session token out of errors, and so out of logs and events:
// some services answer a request whose signature does not match with all the headers
// that it should have signed, the token among them.
func withoutHeaders(stack *middleware.Stack) error {
	return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("WithoutHeaders", func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		out, metadata, err := next.HandleInitialize(ctx, in)
		if refused, ok := errors.AsType[*smithy.GenericAPIError](err); ok {
			refused.Message, _, _ = strings.Cut(refused.Message, "\n\nThe Canonical String")
		}
		return out, metadata, err
	}), middleware.Before)
}

func (s *settings) eventBridgeClient() bus.Client {
	return eventbridge.New(eventbridge.Options{
		Region: s.region, Credentials: s.credentials(), BaseEndpoint: base(s.eventBridge),
		HTTPClient: httpclient.PlainBodies(awshttp.NewBuildableClient()), AppID: appID(s.logStream),
		APIOptions: []func(*middleware.Stack) error{withoutHeaders},
	})
}

// credentials are those that the process was started with: Lambda replaces an
// environment before they expire.
func (s *settings) credentials() aws.CredentialsProvider {
	return aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: s.keyID, SecretAccessKey: s.secret, SessionToken: s.session, Source: "LambdaEnvironment"}, nil
	})
}

func base(endpoint string) *string {
	if endpoint == "" {
		return nil // AWS's own
	}
	return &endpoint
}

// appID tells in the user agent, and so in CloudTrail, which of a function's
// environments sent a request: the random end of its log stream's name.
func appID(logStream string) string {
	_, instance, found := strings.Cut(logStream, "]")
	if !found || len(instance) > 40 {
		return "solotick"
	}
	return "solotick-" + instance
}
