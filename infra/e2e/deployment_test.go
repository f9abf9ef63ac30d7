//go:build e2e || e2e_cdk || e2e_verify

package e2e

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
)

const (
	root      = "../.." // repository root
	stackName = "solotick-dev"
)

// deployment is a stack in the emulator, with clients to inspect it.
type deployment struct {
	manifest  manifest.Manifest
	db        *dynamodb.Client
	functions *lambda.Client
	schedules *scheduler.Client
	queues    *sqs.Client
	controls  *control.Controls
}

// emulator returns the SDK configuration. It rejects endpoints that are not local.
func emulator() (aws.Config, error) {
	endpoint := os.Getenv("AWS_ENDPOINT_URL")
	if u, err := url.Parse(endpoint); err != nil || u.Hostname() != "127.0.0.1" {
		return aws.Config{}, fmt.Errorf("AWS_ENDPOINT_URL is %q: want an emulator on 127.0.0.1; `make e2e` starts one", endpoint)
	}
	return aws.Config{
		Region: os.Getenv("AWS_REGION"), BaseEndpoint: &endpoint, Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""),
	}, nil
}

// find looks the stack up by its parameters, as the operator's commands do.
func find(ctx context.Context, cfg aws.Config) (*deployment, error) {
	return findStack(ctx, cfg, stackName)
}

func findStack(ctx context.Context, cfg aws.Config, stack string) (*deployment, error) {
	out, err := ssm.NewFromConfig(cfg).GetParametersByPath(ctx, &ssm.GetParametersByPathInput{Path: aws.String(manifest.Path(stack))})
	if err != nil {
		return nil, err
	}
	var parameters []manifest.Parameter
	for _, p := range out.Parameters {
		parameters = append(parameters, manifest.Parameter{Name: *p.Name, Value: *p.Value})
	}
	d := &deployment{
		db: dynamodb.NewFromConfig(cfg), functions: lambda.NewFromConfig(cfg),
		schedules: scheduler.NewFromConfig(cfg), queues: sqs.NewFromConfig(cfg),
	}
	if d.manifest, err = manifest.Read(parameters); err != nil {
		return nil, err
	}
	table := d.manifest.Table
	locks, err := lockkit.New(d.db, table.Name, lockkit.WithKeys(table.PartitionKey, table.SortKey), lockkit.WithTTL(table.TTLAttribute, 0))
	if err != nil {
		return nil, err
	}
	d.controls = control.New(locks)
	return d, nil
}

// job returns a job's manifest entry.
func (d *deployment) job(t *testing.T, name string) manifest.Job {
	t.Helper()
	for _, j := range d.manifest.Jobs {
		if j.Spec.Name == name {
			return j
		}
	}
	t.Fatalf("the stack has no job %q: %+v", name, d.manifest.Jobs)
	return manifest.Job{}
}

// configuration returns the configuration of a job's function.
func (d *deployment) configuration(t *testing.T, job string) *lambda.GetFunctionConfigurationOutput {
	t.Helper()
	c, err := d.functions.GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: aws.String(d.job(t, job).Function)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
