package wiring

import (
	"fmt"
	"maps"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/loopback"
	"github.com/solotick/solotick/lockkit"
)

// This file supports adopted functions, where solotick shares an application's environment.
// A variable that solotick does not own can have a value that is meant for the application alone.

// Check returns the error that [Load] would return for the given variables, except for errors
// in the AWS SDK's own variables.
func Check(variables map[string]string) error {
	return CheckOwn(variables, new(settings).variables())
}

// CheckOwn returns one error that lists each missing or invalid value of the own variables.
func CheckOwn(variables map[string]string, own []Variable) error {
	return read(lookupIn(variables), own)
}

// ClientFrom is like [Client], but reads solotick's variables from a map. It tolerates an SDK
// variable that only the application's SDK accepts, as boto3 accepts AWS_RETRY_MODE=legacy.
// The caller chooses when to call [LoadRoots].
func ClientFrom(variables map[string]string) *dynamodb.Client {
	return settings{tolerant: true}.client(lookupIn(variables))
}

// LoadFrom is like [Load], but reads solotick's variables from a map.
func LoadFrom(variables map[string]string, client *dynamodb.Client, locks ...lockkit.Option) (*App, error) {
	return settings{tolerant: true}.load(lookupIn(variables), client, nil, locks...)
}

func lookupIn(variables map[string]string) func(string) (string, bool) {
	return func(name string) (string, bool) { return variables[name], true }
}

// WithoutForeign returns a copy of a wrapped function's variables without the values that
// cannot be meant for solotick. It also returns a warning for each endpoint that still redirects
// solotick's requests. The onLambda argument is false in an emulator, where an invalid
// AWS_ENDPOINT_URL stays an error so that a typo does not send requests to AWS.
func WithoutForeign(variables map[string]string, adopted, onLambda bool) (own map[string]string, warnings []string) {
	own = maps.Clone(variables)
	if !isLogLevel(own["AWS_LAMBDA_LOG_LEVEL"]) {
		delete(own, "AWS_LAMBDA_LOG_LEVEL")
	}
	if !isLogFormat(own["AWS_LAMBDA_LOG_FORMAT"]) {
		delete(own, "AWS_LAMBDA_LOG_FORMAT")
	}
	if !adopted {
		return own, nil
	}
	for _, v := range new(settings).connection() {
		value := own[v.Name]
		nonstandard := v.Name == "DYNAMODB_ENDPOINT"
		switch {
		case value == "" || !strings.Contains(v.Name, "ENDPOINT"):
		case v.Set(value) != nil:
			if nonstandard || onLambda {
				delete(own, v.Name)
			}
		case nonstandard && onLambda && isLoopback(value):
			delete(own, v.Name)
		default:
			warnings = append(warnings, fmt.Sprintf("%s is %s, so solotick also sends its requests there: if only the application should use that endpoint, rename the variable", v.Name, v.show(value)))
		}
	}
	return own, warnings
}

// isLoopback reports whether a URL names the local host. As a destination, 0.0.0.0 does too.
func isLoopback(value string) bool {
	u, err := parseURL(value)
	return err == nil && (loopback.Is(strings.ToLower(u.Hostname())) || u.Hostname() == "0.0.0.0")
}
