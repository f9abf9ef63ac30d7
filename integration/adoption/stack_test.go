//go:build adoption

package adoption

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	cfn "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
)

const bucket = "company-code"

// artifacts writes the template and code to a.dir, and returns the S3 keys of the code.
func (a account) artifacts() (layer, observer string) {
	a.Helper()
	a.solotick(0, "install", "--output", ".")
	files, err := filepath.Glob(filepath.Join(a.dir, "solotick", "*.zip"))
	if err != nil || len(files) != 2 {
		a.Fatalf("got %v (%v), want a layer and an observer", files, err)
	}
	return "solotick/" + filepath.Base(files[0]), "solotick/" + filepath.Base(files[1])
}

// upload creates the bucket and uploads files from a.dir.
func (a account) upload(keys ...string) {
	a.Helper()
	client := s3.NewFromConfig(a.cfg, func(o *s3.Options) { o.UsePathStyle = true })
	_, err := client.CreateBucket(a.Context(), &s3.CreateBucketInput{
		Bucket: aws.String(bucket), CreateBucketConfiguration: &s3types.CreateBucketConfiguration{LocationConstraint: s3types.BucketLocationConstraint(a.cfg.Region)},
	})
	a.check(err)
	for _, key := range keys {
		_, err := client.PutObject(a.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: strings.NewReader(read(a.T, a.dir, key))})
		a.check(err)
	}
}

// deployStack creates or updates a stack and returns its outputs.
func (a account) deployStack(name, template string, values map[string]string) map[string]string {
	a.Helper()
	client, capabilities := cfn.NewFromConfig(a.cfg), types.Capability("").Values()
	var parameters []types.Parameter
	for key, value := range values {
		parameters = append(parameters, types.Parameter{ParameterKey: &key, ParameterValue: &value})
	}
	want := types.StackStatusUpdateComplete
	_, err := client.UpdateStack(a.Context(), &cfn.UpdateStackInput{StackName: &name, TemplateBody: &template, Parameters: parameters, Capabilities: capabilities})
	if err != nil && strings.Contains(err.Error(), "does not exist") {
		want = types.StackStatusCreateComplete
		_, err = client.CreateStack(a.Context(), &cfn.CreateStackInput{StackName: &name, TemplateBody: &template, Parameters: parameters, Capabilities: capabilities})
	}
	a.check(err)
	outputs := map[string]string{}
	for _, o := range a.awaitStack(name, want).Outputs {
		outputs[*o.OutputKey] = *o.OutputValue
	}
	return outputs
}

// deleteStack waits until the named stack is in the state UPDATE_COMPLETE, then deletes it.
func (a account) deleteStack(name string) {
	a.Helper()
	id := a.awaitStack(name, types.StackStatusUpdateComplete).StackId
	_, err := cfn.NewFromConfig(a.cfg).DeleteStack(a.Context(), &cfn.DeleteStackInput{StackName: id})
	a.check(err)
	a.awaitStack(*id, types.StackStatusDeleteComplete)
}

func (a account) awaitStack(name string, want types.StackStatus) types.Stack {
	a.Helper()
	deadline := time.Now().Add(5 * time.Minute)
	for {
		time.Sleep(200 * time.Millisecond)
		out, err := cfn.NewFromConfig(a.cfg).DescribeStacks(a.Context(), &cfn.DescribeStacksInput{StackName: &name})
		a.check(err)
		switch s := out.Stacks[0]; {
		case s.StackStatus == want:
			return s
		case !strings.HasSuffix(string(s.StackStatus), "_IN_PROGRESS"), time.Now().After(deadline):
			a.Fatalf("stack %s is in state %s: %s", name, s.StackStatus, aws.ToString(s.StackStatusReason))
		}
	}
}
