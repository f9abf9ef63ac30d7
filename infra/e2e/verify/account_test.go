//go:build verify

package verify

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/contract/manifest"
)

// verification is one run of `make verify-aws`.
type verification struct {
	name      string // of the stack, the fencing table, the schedule and the output directory
	commit    string
	userID    string
	cfg       aws.Config
	db        *dynamodb.Client
	stacks    *cloudformation.Client
	schedules *scheduler.Client
	manifest  manifest.Manifest // without the disabled jobs

	// Resources are recorded before the request that creates them, because its response can be lost.
	tables          []string
	mayHaveStack    bool
	mayHaveSchedule bool

	results map[string]*result // by step
	running *result
}

// prepare checks the flags, the credentials and the Region. It only reads.
func prepare(ctx context.Context) (*verification, error) {
	if *account == "" {
		return nil, errors.New("-account is required: run make verify-aws ACCOUNT=123456789012")
	}
	if *loadTime < time.Second || *loadTime > time.Minute {
		return nil, fmt.Errorf("invalid -load %s: must be between 1s and 1m", *loadTime)
	}
	if limit := flag.Lookup("test.timeout").Value.String(); limit != "0s" {
		return nil, fmt.Errorf("invalid -test.timeout %s: must be 0, because it skips the cleanup; run make verify-aws", limit)
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cfg, err := loadConfig(ctx)
	if err != nil {
		return nil, err
	}
	userID, err := checkCaller(ctx, cfg)
	if err != nil {
		return nil, err
	}
	if err := checkBootstrap(ctx, cfg); err != nil {
		return nil, err
	}

	commit, _ := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty", "--exclude=*").Output() // fails in a source archive
	return &verification{
		name:      "solotick-verify-" + strings.ToLower(rand.Text()[:8]),
		commit:    cmp.Or(strings.TrimSpace(string(commit)), "unknown"),
		userID:    userID,
		cfg:       cfg,
		db:        dynamodb.NewFromConfig(cfg),
		stacks:    cloudformation.NewFromConfig(cfg),
		schedules: scheduler.NewFromConfig(cfg),
		results:   map[string]*result{},
	}, nil
}

func loadConfig(ctx context.Context) (aws.Config, error) {
	cfg, err := config.LoadDefaultConfig(ctx)
	if _, needsMFA := errors.AsType[config.AssumeRoleTokenProviderNotSetError](err); needsMFA {
		return cfg, errors.New("the profile requires an MFA code: set the variables that `aws configure export-credentials --format env` prints")
	}
	if err != nil {
		return cfg, fmt.Errorf("load the AWS configuration: %w", err)
	}
	if cfg.Region == "" {
		return cfg, errors.New("no Region is configured: set AWS_REGION")
	}
	cfg.APIOptions = append(cfg.APIOptions, httpclient.PlainBodies)

	// With mixed endpoints, an emulator could confirm the account while AWS gets the resources.
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_ENDPOINT_URL_") && value != "" {
			return cfg, fmt.Errorf("%s sets a separate endpoint: unset it; for a rehearsal, set only AWS_ENDPOINT_URL", name)
		}
	}
	for service, endpoint := range map[string]*string{
		"STS":            sts.NewFromConfig(cfg).Options().BaseEndpoint,
		"DynamoDB":       dynamodb.NewFromConfig(cfg).Options().BaseEndpoint,
		"CloudFormation": cloudformation.NewFromConfig(cfg).Options().BaseEndpoint,
		"Lambda":         lambda.NewFromConfig(cfg).Options().BaseEndpoint,
		"Scheduler":      scheduler.NewFromConfig(cfg).Options().BaseEndpoint,
	} {
		if aws.ToString(endpoint) != aws.ToString(cfg.BaseEndpoint) {
			return cfg, fmt.Errorf("%s has the separate endpoint %s: remove it from the profile", service, aws.ToString(endpoint))
		}
	}
	return cfg, nil
}

func checkCaller(ctx context.Context, cfg aws.Config) (userID string, err error) {
	caller, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return "", fmt.Errorf("cannot use the AWS credentials: set AWS_PROFILE, or sign in again: %w", err)
	}

	if *caller.Account != *account {
		return "", fmt.Errorf("the credentials belong to account %s, but ACCOUNT is %s: check AWS_PROFILE and AWS_ACCESS_KEY_ID", *caller.Account, *account)
	}
	if strings.HasSuffix(*caller.Arn, ":root") || strings.Contains(*caller.Arn, ":federated-user/") {
		return "", fmt.Errorf("%s cannot assume the check role: use an IAM role or user, not the root user or a federated user", *caller.Arn)
	}
	return *caller.UserId, nil
}

// checkBootstrap reads the parameter of the CDK's default bootstrap stack.
func checkBootstrap(ctx context.Context, cfg aws.Config) error {
	_, err := ssm.NewFromConfig(cfg).GetParameter(ctx, &ssm.GetParameterInput{Name: new("/cdk-bootstrap/hnb659fds/version")})
	if awserr.HasCode(err, "ParameterNotFound") {
		return fmt.Errorf("%s is not bootstrapped with the CDK's default qualifier: run npx cdk bootstrap aws://%s/%[1]s", cfg.Region, *account)
	}
	return err
}

func (v *verification) isRehearsal() bool { return v.cfg.BaseEndpoint != nil }
