//go:build e2e

package e2e

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	cftypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"
)

// account is the emulator's account ID.
const account = "000000000000"

// create deploys a cloud assembly: it uploads the assets and creates the stack. This takes
// about a second, compared with 30 seconds for the CDK CLI.
func create(ctx context.Context, cfg aws.Config, dir, stack string) error {
	template, err := upload(ctx, cfg, dir, stack)
	if err != nil {
		return err
	}
	// The template reads this parameter to verify that `cdk bootstrap` has run.
	_, err = ssm.NewFromConfig(cfg).PutParameter(ctx, &ssm.PutParameterInput{
		Name: aws.String("/cdk-bootstrap/hnb659fds/version"), Value: aws.String("30"), Type: ssmtypes.ParameterTypeString,
	})
	if err != nil {
		return err
	}
	_, err = createStack(ctx, cfg, &cloudformation.CreateStackInput{StackName: &stack, TemplateURL: &template})
	return err
}

// createStack creates a stack and returns its outputs.
func createStack(ctx context.Context, cfg aws.Config, in *cloudformation.CreateStackInput) (map[string]string, error) {
	client := cloudformation.NewFromConfig(cfg)
	in.Capabilities = []cftypes.Capability{cftypes.CapabilityCapabilityIam, cftypes.CapabilityCapabilityAutoExpand}
	if _, err := client.CreateStack(ctx, in); err != nil {
		return nil, err
	}
	wait := cloudformation.NewStackCreateCompleteWaiter(client, func(o *cloudformation.StackCreateCompleteWaiterOptions) {
		o.MinDelay, o.MaxDelay = 100*time.Millisecond, time.Second
	})
	made, err := wait.WaitForOutput(ctx, &cloudformation.DescribeStacksInput{StackName: in.StackName}, time.Minute)
	if err != nil {
		return nil, errors.Join(err, reasons(ctx, client, *in.StackName))
	}
	outputs := map[string]string{}
	for _, o := range made.Stacks[0].Outputs {
		outputs[*o.OutputKey] = *o.OutputValue
	}
	return outputs, nil
}

// upload uploads the template and its assets, and returns the template's URL.
func upload(ctx context.Context, cfg aws.Config, dir, stack string) (template string, err error) {
	raw, err := os.ReadFile(filepath.Join(dir, stack+".assets.json"))
	if err != nil {
		return "", err
	}
	var assets struct {
		Files map[string]struct {
			Source       struct{ Path, Packaging string }
			Destinations map[string]struct{ BucketName, ObjectKey string }
		}
	}
	if err := json.Unmarshal(raw, &assets); err != nil {
		return "", err
	}
	names := strings.NewReplacer("${AWS::AccountId}", account, "${AWS::Region}", cfg.Region)
	for _, file := range assets.Files {
		content, err := os.ReadFile(filepath.Join(dir, file.Source.Path))
		if file.Source.Packaging == "zip" {
			content, err = zipped(filepath.Join(dir, file.Source.Path))
		}
		if err != nil {
			return "", err
		}
		for _, to := range file.Destinations {
			bucket, key := names.Replace(to.BucketName), names.Replace(to.ObjectKey)
			if err := put(ctx, cfg, bucket, key, content); err != nil {
				return "", err
			}
			if file.Source.Path == stack+".template.json" {
				template = *cfg.BaseEndpoint + "/" + bucket + "/" + key
			}
		}
	}
	return template, nil
}

// put uploads an object, creating the bucket if necessary.
func put(ctx context.Context, cfg aws.Config, bucket, key string, content []byte) error {
	client := s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = true })
	_, err := client.CreateBucket(ctx, &s3.CreateBucketInput{
		Bucket:                    &bucket,
		CreateBucketConfiguration: &s3types.CreateBucketConfiguration{LocationConstraint: s3types.BucketLocationConstraint(cfg.Region)},
	})
	if _, exists := errors.AsType[*s3types.BucketAlreadyOwnedByYou](err); err != nil && !exists {
		return err
	}
	_, err = client.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(content)})
	return err
}

// zipped returns a directory as a Lambda deployment package.
func zipped(dir string) ([]byte, error) {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	if err := w.AddFS(os.DirFS(dir)); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// reasons describes the resources that failed to deploy.
func reasons(ctx context.Context, client *cloudformation.Client, stack string) error {
	out, err := client.DescribeStackEvents(ctx, &cloudformation.DescribeStackEventsInput{StackName: &stack})
	if err != nil {
		return err
	}
	var all []error
	for _, e := range out.StackEvents {
		if e.ResourceStatus == cftypes.ResourceStatusCreateFailed {
			all = append(all, fmt.Errorf("%s: %s", aws.ToString(e.LogicalResourceId), aws.ToString(e.ResourceStatusReason)))
		}
	}
	return errors.Join(all...)
}
