package discovery

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/overdue"
)

// readAlertAfter sets AlertAfter, or records a warning if the value is invalid.
func (f *Function) readAlertAfter(text string) {
	age, err := overdue.ParseAlertAfter(text)
	if err != nil {
		f.warn("alerts", err.Error())
		return
	}

	f.AlertAfter = age
	f.alertAfterText = text
}

// VerifyAlertAfter clears each AlertAfter that the installation's observer is too old to apply, and records a warning.
// A command then predicts the page that the observer will send. If the observer cannot be read, VerifyAlertAfter only
// warns. It makes one request, or none if no adopted function has the setting.
func VerifyAlertAfter(ctx context.Context, cfg aws.Config, functions []*Function) {
	readObserver := sync.OnceValues(func() (map[string]string, error) { return ObserverVariables(ctx, cfg) })
	for _, f := range functions {
		if !f.Adopted || f.AlertAfter == 0 {
			continue
		}

		variables, err := readObserver()
		switch {
		case err != nil && !errors.Is(err, ErrNoObserver):
			f.warn("alerts", "cannot verify that the observer applies "+overdue.AlertAfterVariable+", so the job may page by the default rule: "+err.Error())
		case !appliesAlertAfter(variables[installation.ReadsAlertAfterVariable], f.alertAfterText):
			f.AlertAfter = 0
			f.warn("alerts", "the observer is too old to apply "+overdue.AlertAfterVariable+", so the job pages by the default rule: run `"+f.Command("install")+"`")
		}
	}
}

// appliesAlertAfter reports whether an observer applies a valid value. The version is the observer's
// [installation.ReadsAlertAfterVariable].
func appliesAlertAfter(version, text string) bool {
	if version == "true" {
		_, err := time.ParseDuration(text)
		return err == nil
	}
	return version != ""
}

// ErrNoObserver means that the observer's function does not exist.
var ErrNoObserver = errors.New("the installation has no observer")

// ObserverVariables returns the environment variables of the installation's observer, which show what its release
// supports.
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
