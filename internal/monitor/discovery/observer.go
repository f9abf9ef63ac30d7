package discovery

import (
	"cmp"
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/contract/installation"
)

// ErrNoObserver means that the observer's function does not exist.
var ErrNoObserver = errors.New("the installation has no observer")

// ObserverVariables returns the environment variables of the installation's observer.
func ObserverVariables(ctx context.Context, cfg aws.Config) (map[string]string, error) {
	out, err := lambda.NewFromConfig(cfg).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: aws.String(installation.Observer)})
	if _, missing := errors.AsType[*types.ResourceNotFoundException](err); missing {
		return nil, ErrNoObserver
	}
	if err != nil {
		return nil, err
	}

	env := cmp.Or(out.Environment, &types.EnvironmentResponse{})
	if env.Error != nil {
		return nil, errors.New("its variables are encrypted")
	}
	return env.Variables, nil
}
