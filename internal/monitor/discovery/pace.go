package discovery

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/wait"
)

// Discovery limits its request rates to half of AWS's default API quotas, to leave capacity
// for deployments in the same account.
const (
	lambdaRate = 7  // requests per second; the quota is 15
	eventsRate = 25 // requests per second; the quota is 50

	pageSize    = 100
	readers     = 8 // enough to reach eventsRate if a request takes 300 ms
	maxAttempts = 12
	maxBackoff  = 2 * time.Second
	// After this many throttled attempts, an operation precedes new ones.
	starvedAttempts = 3
)

// PacedForLambda returns a configuration whose clients together stay within Lambda's request quota.
func PacedForLambda(cfg aws.Config) aws.Config { return paced(cfg, lambdaRate) }

// paced returns a configuration whose clients together start at most rate operations per second. They make up to
// maxAttempts attempts of an operation, and an operation that stays throttled delays the new ones.
func paced(cfg aws.Config, rate int) aws.Config {
	interval := time.Second / time.Duration(rate)
	var mu sync.Mutex
	var next time.Time // when the next operation may start
	// reserve takes the next start time, and returns how long to wait for it.
	reserve := func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		delay := max(time.Until(next), 0)
		next = time.Now().Add(delay + interval)
		return delay
	}
	pace := middleware.InitializeMiddlewareFunc("Pace", func(ctx context.Context, in middleware.InitializeInput, h middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		if !wait.For(ctx, reserve()) {
			return middleware.InitializeOutput{}, middleware.Metadata{}, ctx.Err()
		}
		return h.HandleInitialize(ctx, in)
	})
	cfg.APIOptions = append(slices.Clip(cfg.APIOptions), func(s *middleware.Stack) error { return s.Initialize.Add(pace, middleware.Before) })

	// A retry usually waits for a random backoff. If it is still throttled after starvedAttempts, it waits for
	// maxBackoff, and no new operation gets a start time before it. New operations could otherwise use up the
	// quota before each retry.
	backoff := retry.BackoffDelayerFunc(func(attempt int, err error) (time.Duration, error) {
		throttled := retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err).Bool()
		if attempt < starvedAttempts || !throttled {
			return retry.NewExponentialJitterBackoff(maxBackoff).BackoffDelay(attempt, err)
		}
		mu.Lock()
		defer mu.Unlock()
		if afterRetry := time.Now().Add(maxBackoff + interval); afterRetry.After(next) {
			next = afterRetry
		}
		return maxBackoff, nil
	})
	cfg.RetryMaxAttempts = 0 // a profile's max_attempts would override the retryer
	cfg.Retryer = func() aws.Retryer {
		return retry.NewStandard(func(o *retry.StandardOptions) {
			o.MaxAttempts = maxAttempts
			o.Backoff = backoff
			o.RateLimiter = ratelimit.None
		})
	}
	return cfg
}
