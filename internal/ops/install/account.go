package install

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// Account is an AWS account and Region.
type Account struct {
	caller arn.ARN
	region string
	log    io.Writer

	stacks    *cloudformation.Client
	buckets   *s3.Client
	functions *lambda.Client
	tables    *dynamodb.Client
	policies  *iam.Client
	alarms    *cloudwatch.Client
}

// Open identifies the account of cfg. Operations write their progress to the given writer.
func Open(ctx context.Context, cfg aws.Config, log io.Writer) (*Account, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	identity, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return nil, fmt.Errorf("identify the AWS account: %w", err)
	}
	caller, err := arn.Parse(aws.ToString(identity.Arn))
	if err != nil {
		return nil, fmt.Errorf("identify the AWS account: %w", err)
	}
	cfg.RetryMaxAttempts = 8 // control plane APIs have low rate limits
	return &Account{
		caller: caller, region: cfg.Region, log: log,
		stacks: cloudformation.NewFromConfig(cfg), functions: lambda.NewFromConfig(cfg),
		tables: dynamodb.NewFromConfig(cfg), policies: iam.NewFromConfig(cfg), alarms: cloudwatch.NewFromConfig(cfg),
		buckets: s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = cfg.BaseEndpoint != nil }),
	}, nil
}

// String names the account and Region.
func (a *Account) String() string {
	return fmt.Sprintf("account %s (%s)", a.caller.AccountID, a.region)
}

func (a *Account) arn(service, region, resource string) string {
	return arn.ARN{Partition: a.caller.Partition, Service: service, Region: region, AccountID: a.caller.AccountID, Resource: resource}.String()
}

// withRemedy appends to err the command that fixes the problem.
func (a *Account) withRemedy(err error, command string) error {
	return fmt.Errorf("%w\nFirst run this in account %s: %s --region %s", err, a.caller.AccountID, command, a.region)
}

func (a *Account) logf(format string, args ...any) {
	fmt.Fprintln(a.log, show.Clean(fmt.Sprintf(format, args...)))
}
