// Package lambdalimit holds Lambda's limits on a function's timeout and variables.
package lambdalimit

import (
	"slices"
	"time"
)

// Timeout is the longest timeout of a standard function. Lambda Managed Instances allow a longer one.
// It also limits the lifetime of a waiting tick that a lock item stores.
const Timeout = 15 * time.Minute

// IsReserved reports whether Lambda sets a variable, so that a function's configuration cannot have it.
// It omits the role's credentials; see [IsCredential].
func IsReserved(name string) bool {
	return slices.Contains([]string{
		"_HANDLER", "_X_AMZN_TRACE_ID", "AWS_DEFAULT_REGION", "AWS_REGION", "AWS_EXECUTION_ENV",
		"AWS_LAMBDA_FUNCTION_NAME", "AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "AWS_LAMBDA_FUNCTION_VERSION",
		"AWS_LAMBDA_INITIALIZATION_TYPE", "AWS_LAMBDA_LOG_GROUP_NAME", "AWS_LAMBDA_LOG_STREAM_NAME", "AWS_LAMBDA_MAX_CONCURRENCY",
		"AWS_LAMBDA_RUNTIME_API", "LAMBDA_TASK_ROOT", "LAMBDA_RUNTIME_DIR",
	}, name)
}

// IsCredential reports whether Lambda reserves a variable for the credentials of the function's role.
func IsCredential(name string) bool {
	return slices.Contains([]string{"AWS_ACCESS_KEY", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}, name)
}
