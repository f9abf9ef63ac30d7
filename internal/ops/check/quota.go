package check

import (
	"cmp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/ops/invocation"
)

// simulatorAttempts is high because IAM's policy simulator has a low rate limit.
const simulatorAttempts = 10

// lambdaConfig returns a configuration whose clients together stay within Lambda's request quota.
func lambdaConfig(cfg aws.Config) aws.Config {
	paced := discovery.PacedForLambda(cfg)
	return withQuotaRetries(paced, paced.Retryer(), cfg.RetryMaxAttempts)
}

// simulatorConfig returns the configuration for IAM's policy simulator.
func simulatorConfig(cfg aws.Config) aws.Config {
	retryer := retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = simulatorAttempts
		o.RateLimiter = ratelimit.None // a large stack would exhaust the SDK's retry budget
	})
	return withQuotaRetries(cfg, retryer, cfg.RetryMaxAttempts)
}

// withQuotaRetries gives a request all of the retryer's attempts only if an account's quota
// rejected it. Other requests get usualAttempts, or the SDK's default if that is 0. After another
// error, an invocation may have run, or waiting is unlikely to help.
func withQuotaRetries(cfg aws.Config, retryer aws.Retryer, usualAttempts int) aws.Config {
	cfg.RetryMaxAttempts = 0 // a profile's max_attempts would override the retryer
	cfg.Retryer = func() aws.Retryer {
		return quotaRetryer{Retryer: retryer, usualAttempts: cmp.Or(usualAttempts, retry.DefaultMaxAttempts)}
	}
	return cfg
}

type quotaRetryer struct {
	aws.Retryer
	usualAttempts int
}

// RetryDelay ends the retries by returning the request's error.
func (r quotaRetryer) RetryDelay(attempt int, err error) (time.Duration, error) {
	throttled := retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err).Bool()
	exceedsQuota := throttled && !invocation.LacksConcurrency(err)
	if attempt >= r.usualAttempts && !exceedsQuota {
		return 0, err
	}

	return r.Retryer.RetryDelay(attempt, err)
}
