package wrapper

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/function/adopt"
	"github.com/solotick/solotick/internal/function/redact"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/function/trigger"
)

// concurrency names the variable that Lambda sets for concurrent invocations in one environment.
const concurrency = "AWS_LAMBDA_MAX_CONCURRENCY"

// settings is the wrapper's view of a function's environment variables.
type settings struct {
	config    trigger.Config
	api       runapi.Config
	variables map[string]string // with solotick's defaults, and without the values that it ignores
	warnings  []string
}

// Check predicts how the wrapper treats the variables of a function on AWS. It does no I/O.
// Each error makes ticks fail or run without the lock. A warning describes a value that may do
// so. Both can quote the value of a variable.
//
// The variables are those in the function's configuration, before or after adoption.
func Check(configured map[string]string) (errs []error, warnings []string) {
	variables := adopt.OnAWS(configured)
	s, errs := parseSettings(variables, true)
	if err := cmp.Or(checkOther(variables[Other]), checkOther(variables[describe.WrapperVariable])); err != nil {
		errs = append(errs, err)
	}
	if err := adopt.CheckSAM(variables); err != nil {
		errs = append(errs, err)
	}
	return errs, s.warnings
}

// parseSettings reads the wrapper's variables and reports all invalid values.
func parseSettings(variables map[string]string, onLambda bool) (s settings, errs []error) {
	getenv := func(name string) string { return variables[name] }
	var err error
	s.config, err = trigger.Load(getenv)
	if err != nil {
		errs = append(errs, err)
	}
	if err == nil && s.config.Named() && s.config.Settings.FinishWithin > 0 && getenv(describe.Continuations) != "true" {
		errs = append(errs, fmt.Errorf("invalid %s: %w", describe.Spec, trigger.ErrNoContinuations))
	}
	fence := getenv(runapi.FenceVariable)
	if err := s.api.SetFence(fence); err != nil {
		problem := fmt.Errorf("%w; set it to %s", err, runapi.FenceWant)
		errs = append(errs, redact.Invalid(runapi.FenceVariable, fence, problem))
	} else if err := s.api.CheckEndpoints(getenv); err != nil {
		errs = append(errs, err)
	}
	if n := getenv(concurrency); n != "" {
		if limit, err := strconv.Atoi(n); err != nil || limit > 1 {
			problem := errors.New("must be 1, because the wrapper supports only one invocation at a time in each environment")
			errs = append(errs, redact.Invalid(concurrency, n, problem))
		}
	}
	var others []error
	s.variables, s.warnings, others = adopt.Resolve(variables, s.config, onLambda)
	return s, append(errs, others...)
}
