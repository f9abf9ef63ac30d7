package check

import (
	"context"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/ops/invocation"
)

// propagation is how long a deployment's new roles and key grants may take to become effective.
const propagation = 2 * time.Minute

// call invokes a job's function. If Lambda cannot start the function, call retries until a
// deployment that preceded the checks has had time to propagate.
func (s *Stack) call(ctx context.Context, j *InspectedJob, input []byte) (invocation.Response, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, min(j.Spec.Timeout, lambdalimit.Timeout)+time.Minute)
		out, err := invocation.Call(attempt, s.AWS.Lambda, j.Function, input)
		cancel()

		retries := cannotStart(err) && time.Since(s.began) < propagation
		if !retries || !wait.For(ctx, pollInterval) {
			return out, err
		}
	}
}

// cannotStart reports whether Lambda rejected an invocation because of the function's role, key,
// network, file system or code. These errors need a repair, although most have the HTTP status of
// an outage. A pending or idle function does not count, because Lambda activates it.
func cannotStart(err error) bool {
	switch awserr.Code(err) {
	case "KMSAccessDeniedException", "KMSDisabledException", "KMSInvalidStateException", "KMSNotFoundException",
		"EC2AccessDeniedException", "InvalidSecurityGroupIDException", "InvalidSubnetIDException",
		"EFSMountConnectivityException", "EFSMountFailureException",
		"CodeArtifactUserFailedException", "InvalidRuntimeException", "InvalidZipFileException":
		return true
	case "AccessDeniedException": // also the code for a caller without permission
		return strings.Contains(err.Error(), "cannot be assumed by Lambda")
	case "ResourceConflictException":
		return strings.Contains(err.Error(), "state: Failed")
	}
	return false
}
