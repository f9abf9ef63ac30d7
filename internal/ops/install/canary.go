package install

import (
	"context"
	"fmt"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/installation"
)

var observerKey = regexp.MustCompile(keyPrefix + `observer-[0-9a-f]+\.zip`)

// Installed describes the installation.
type Installed struct {
	Version             string
	Layer, Policy       string // ARNs
	Boundary            string // ARN of the roles' permissions boundary, if any
	Bucket, ObserverKey string // where the observer's code is stored
}

// Installed reads the installation, after any deployment in progress. It returns [ErrNotInstalled]
// if the stack does not exist or was never created completely.
func (a *Account) Installed(ctx context.Context) (Installed, error) {
	s, err := a.awaitIdle(ctx, installation.Name)
	if err != nil {
		return Installed{}, err
	}
	install := shell.Solotick{Region: a.region}.Command("install")
	if s.outputs[installation.LayerOutput] == "" {
		return Installed{}, fmt.Errorf("%w in %s: run `%s`, or check --region and --profile", ErrNotInstalled, a, install)
	}
	template, err := a.stacks.GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: &s.id})
	if err != nil {
		return Installed{}, fmt.Errorf("read the template of stack %s: %w", s.name, err)
	}
	key := observerKey.FindString(aws.ToString(template.TemplateBody))
	if key == "" {
		return Installed{}, fmt.Errorf("the installed template does not name the observer's code: run `%s`", install)
	}
	return Installed{
		Version: s.version(), Layer: s.outputs[installation.LayerOutput], Policy: s.outputs[installation.PolicyOutput],
		Boundary: s.parameters[installation.PermissionsBoundary], Bucket: s.parameters[installation.CodeBucket], ObserverKey: key,
	}, nil
}

// CreateCanary creates a canary's stack and returns its outputs. The template's description must
// start with "solotick: temporary".
func (a *Account) CreateCanary(ctx context.Context, name, template string, parameters map[string]string) (map[string]string, error) {
	s, err := a.deploy(ctx, stack{name: name}, template, parameters)
	return s.outputs, err
}

// DeleteCanary deletes a canary's stack, if it exists. It rejects any other stack.
func (a *Account) DeleteCanary(ctx context.Context, name string) error {
	if installation.CanaryOf(name) == "" {
		return fmt.Errorf("stack %s: %w", name, errForeignStack)
	}
	return a.deleteStack(ctx, name)
}
