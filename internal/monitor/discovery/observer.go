package discovery

import (
	"cmp"
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
)

// ErrNoObserver means that the observer's function does not exist.
var ErrNoObserver = errors.New("the installation has no observer")

// ObserverVariables returns the environment variables of the observer with the given function name.
func ObserverVariables(ctx context.Context, client lambda.GetFunctionConfigurationAPIClient, name string) (map[string]string, error) {
	out, err := client.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &name})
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
