package discovery

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/contract/installation"
)

// TagReader returns a function that reads the tags of a function by its unqualified ARN. Concurrent
// calls share one rate limit.
func TagReader(cfg aws.Config) func(ctx context.Context, arn string) (map[string]string, error) {
	client := lambda.NewFromConfig(paced(cfg, lambdaRate))
	return func(ctx context.Context, arn string) (map[string]string, error) { return readTags(ctx, client, arn) }
}

// Tagged reports whether the function has the tag that lets the observer invoke it. It needs the
// permission lambda:ListTags and costs a request per function, so [Find] does not call it.
func (f *Function) Tagged(ctx context.Context, cfg aws.Config) (bool, error) {
	tags, err := readTags(ctx, lambda.NewFromConfig(cfg), f.ARN)
	if err != nil {
		return false, &RequestError{Action: "lambda:ListTags", Err: err}
	}
	for key, value := range tags {
		if strings.EqualFold(key, installation.ContinueTag) && value == installation.ContinueTagValue { // IAM ignores the key's case
			return true, nil
		}
	}
	return false, nil
}

func readTags(ctx context.Context, client *lambda.Client, arn string) (map[string]string, error) {
	out, err := client.ListTags(ctx, &lambda.ListTagsInput{Resource: &arn})
	if err != nil {
		return nil, err
	}
	return out.Tags, nil
}
