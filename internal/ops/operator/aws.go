package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/toolkit/local"
)

// Access says how AWS is reached, or what stands in for it. What is empty comes
// from the environment and the shared configuration files, as for AWS's own tools.
type Access struct {
	Profile, Region string
	// Endpoint is the URL for all services and DynamoDB the one for that; they are
	// AWS_ENDPOINT_URL, which the SDK reads by itself, and DYNAMODB_ENDPOINT or
	// AWS_ENDPOINT_URL_DYNAMODB.
	Endpoint, DynamoDB string
	// Code asks for the code of an MFA device, for profiles that need one.
	Code func() (string, error)
	// Timeout is how long one try of a request may take, from the look-up of the name
	// to the end of the answer. 0: ten seconds.
	Timeout time.Duration
}

// connection is a way to AWS that has credentials and a Region.
type connection struct {
	aws.Config
	profile          string
	dynamoDBEndpoint string
	unsigned         bool // nobody has credentials, and an endpoint on this machine needs none
	clock            *serviceClock
}

// Config returns the credentials and the Region of somebody who has named a profile, for
// clients that are not this package's.
func (a Access) Config(ctx context.Context) (aws.Config, error) {
	c, err := a.connect(ctx)
	return c.Config, err
}

// connect finds credentials and a Region, or says how to set them. Endpoints on this machine
// check neither, so both get a default.
func (a Access) connect(ctx context.Context) (connection, error) {
	for _, given := range []string{a.Endpoint, a.DynamoDB} {
		if address, err := url.Parse(given); given != "" && (err != nil || address.Host == "") {
			return connection{}, fmt.Errorf("the endpoint is set to %q: expected an address such as http://127.0.0.1:8000", given)
		}
	}
	address, err := url.Parse(a.Endpoint)
	local := err == nil && local.IsLoopback(address.Hostname())
	options := []func(*config.LoadOptions) error{
		config.WithRegion(a.Region), config.WithSharedConfigProfile(a.Profile), config.WithAppID("solotick"),
		config.WithLogger(logging.Nop{}), // what matters is in the errors
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(cmp.Or(a.Timeout, 10*time.Second))),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) { o.TokenProvider = a.Code }),
	}
	if local {
		options = append(options, config.WithEC2IMDSClientEnableState(imds.ClientDisabled), config.WithDefaultRegion("us-east-1"))
	}
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if missing, ok := errors.AsType[config.SharedConfigProfileNotExistError](err); ok {
		return connection{}, fmt.Errorf("there is no AWS profile %q: `aws configure list-profiles` lists them; choose one with --profile", missing.Profile)
	}
	if err != nil {
		return connection{}, fmt.Errorf("the AWS configuration cannot be read: %w", err)
	}
	if cfg.Region == "" {
		return connection{}, errors.New("no AWS Region is set: pass --region, or set AWS_REGION")
	}
	if cfg.Credentials == nil {
		return connection{}, errors.New("no AWS credentials are set: pass --profile, or log in")
	}
	unsigned := false
	if _, err := cfg.Credentials.Retrieve(ctx); err != nil {
		switch {
		case ctx.Err() != nil:
			return connection{}, ctx.Err()
		case !local:
			return connection{}, explainCredentials(err)
		}
		cfg.Credentials, unsigned = credentials.NewStaticCredentialsProvider("local", "local", ""), true
	}
	clock := &serviceClock{}
	cfg.APIOptions = append(cfg.APIOptions, clock.read)
	return connection{Config: cfg, profile: a.Profile, dynamoDBEndpoint: a.DynamoDB, unsigned: unsigned, clock: clock}, nil
}

// explainCredentials says why there are none. It leaves out that this machine has no role,
// which only machines of AWS have.
func explainCredentials(err error) error {
	const fix = "no AWS credentials: log in (aws sso login), or choose others with --profile"
	if strings.Contains(err.Error(), "IMDS") {
		return errors.New(fix)
	}
	return fmt.Errorf("%s: %w", fix, cause(err))
}

// command is a command line of AWS's own program that asks the same account, or what stands
// in for it. That is not left to the environment: older versions do not read it, and send
// what is about a queue to the address in the queue's URL.
func (c connection) command(words ...string) string {
	words = append(append([]string{"aws"}, words...), "--region", c.Region)
	if c.profile != "" {
		words = append(words, "--profile", c.profile)
	}
	if url := c.endpoint(words[1]); url != "" {
		words = append(words, "--endpoint-url", url)
	}
	if c.unsigned {
		words = append(words, "--no-sign-request")
	}
	return shell.Line(words...)
}

// endpoint is where the requests to a service go, which has the name that AWS's own program
// gives it; "": to AWS.
func (c connection) endpoint(service string) string {
	url := c.BaseEndpoint
	switch service { // each may have an endpoint of its own
	case "dynamodb":
		url = c.dynamoDB().Options().BaseEndpoint
	case "lambda":
		url = lambda.NewFromConfig(c.Config).Options().BaseEndpoint
	case "scheduler":
		url = scheduler.NewFromConfig(c.Config).Options().BaseEndpoint
	case "sqs":
		url = sqs.NewFromConfig(c.Config).Options().BaseEndpoint
	}
	return aws.ToString(url)
}

func (c connection) dynamoDB() *dynamodb.Client {
	return dynamodb.NewFromConfig(c.Config, func(o *dynamodb.Options) {
		if c.dynamoDBEndpoint != "" {
			o.BaseEndpoint = aws.String(c.dynamoDBEndpoint)
		}
	})
}

// cause is the innermost error: the SDK's chains say little before it.
func cause(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		err = inner
	}
}

// serviceClock is the time at AWS, from the newest response. Holders' clocks agree with it.
// By a clock that is ahead, such as that of a machine after sleep, a live holder would look
// dead.
type serviceClock struct{ ahead atomic.Int64 }

// read is the middleware that takes the time from each response.
func (c *serviceClock) read(stack *middleware.Stack) error {
	return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("solotick: service clock",
		func(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
			out, metadata, err := next.HandleDeserialize(ctx, in)
			if ahead, known := awsmiddleware.GetAttemptSkew(metadata); known {
				c.ahead.Store(int64(ahead))
			}
			return out, metadata, err
		}), middleware.Before)
}

func (c *serviceClock) now() time.Time {
	ahead := time.Duration(c.ahead.Load())
	if ahead.Abs() < 2*time.Second { // answers say whole seconds
		ahead = 0
	}
	return time.Now().Add(ahead)
}

// Now is the time at AWS, or this machine's as long as nothing has answered.
func (c *Client) Now() time.Time { return c.aws.clock.now() }

// ServiceError is an error of AWS with what to do about it.
type ServiceError struct {
	Text string // what is wrong, and what to do
	Err  error  // the SDK's
}

// Error says what is wrong, and what to do.
func (f *ServiceError) Error() string { return f.Text }

// Unwrap returns the SDK's error.
func (f *ServiceError) Unwrap() error { return f.Err }

// explain makes a [ServiceError] of AWS's error to an action, such as ssm:GetParameter on the
// resource "the parameter /x". Other errors stay as they are.
func (c connection) explain(err error, action, resource string) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return &ServiceError{Err: err, Text: c.explainRefusal(api, action, resource)}
	}
	u, sent := errors.AsType[*url.Error](err)
	late, ok := errors.AsType[interface {
		error
		Timeout() bool
	}](err)
	timedOut := ok && late.Timeout()
	if !sent && !timedOut {
		return err
	}
	to, why := "AWS", "timed out"
	if sent {
		if at, err := url.Parse(u.URL); err == nil {
			to = at.Scheme + "://" + at.Host
		}
		if !timedOut {
			why = cause(u).Error()
		}
	}
	return &ServiceError{Err: err, Text: fmt.Sprintf("%s does not answer (%s): check the network, the Region %s and AWS_ENDPOINT_URL or DYNAMODB_ENDPOINT", to, why, c.Region)}
}

func (c connection) explainRefusal(api smithy.APIError, action, resource string) string {
	switch code := api.ErrorCode(); {
	case strings.HasPrefix(code, "AccessDenied"), code == "UnauthorizedOperation":
		return explainDenial(api.ErrorMessage(), action, resource)
	case strings.HasPrefix(code, "ExpiredToken"), strings.HasPrefix(code, "InvalidClientToken"), strings.HasPrefix(code, "UnrecognizedClient"),
		code == "InvalidSignatureException", code == "SignatureDoesNotMatch":
		return fmt.Sprintf("AWS does not accept the credentials (%s): log in again, or choose others with --profile", code)
	case code == "ResourceNotFoundException", code == "ParameterNotFound", strings.HasSuffix(code, "NonExistentQueue"), code == "QueueDoesNotExist":
		return fmt.Sprintf("there is no %s in Region %s: check the name and --region", strings.TrimPrefix(resource, "the "), c.Region)
	default:
		return fmt.Sprintf("%s on %s: %s: %s", action, resource, code, api.ErrorMessage())
	}
}

// explainDenial includes AWS's message, because the missing permission is not always the action
// that was called. DynamoDB reports a denied KMS key with its usual error code.
func explainDenial(message, action, resource string) string {
	missing := action + " on " + resource
	if strings.Contains(message, "kms:") || strings.Contains(message, "KMS key") || strings.Contains(message, "AWSKMS") {
		missing = "kms:Decrypt on the key of " + resource
	}
	text := "not allowed: " + missing + ": get that permission, or choose other credentials with --profile"
	if message != "" {
		text += " (AWS: " + message + ")"
	}
	return text
}
