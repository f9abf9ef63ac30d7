package lockkit

import (
	"fmt"
	"os"

	"github.com/solotick/solotick/internal/base/lockenv"
)

// NewFromEnv is like [New], but reads the table's settings from the environment variables that
// the CDK's LockTable.Environment returns. Jobs read the same variables.
//
//	SOLOTICK_LOCK_TABLE           the table's name or ARN; required
//	SOLOTICK_LOCK_PARTITION_KEY   the partition key; the default is "pk"
//	SOLOTICK_LOCK_SORT_KEY        the sort key, or "none"; the default is "sk"
//	SOLOTICK_LOCK_TTL_ATTRIBUTE   the TTL attribute; if set, unused locks expire after 30 days
//
// It labels leases with the Lambda function's log stream. The options override the variables and
// that label.
//
// A job in a project stack already has these variables, so it can call NewFromEnv. In a job that
// uses the installation, call [New] instead. Setting SOLOTICK_LOCK_TABLE there moves the job's own
// lock, so completed ticks can run again and alerts stop.
//
// If a resource stores a lock's tokens, acquire that lock with [WithoutTTL].
func NewFromEnv(client Client, opts ...Option) (*LockTable, error) {
	env, err := lockenv.Read(os.Getenv)
	if err != nil {
		return nil, fmt.Errorf("lockkit: new lock table: %w", err)
	}

	defaults := []Option{
		WithKeys(env.PartitionKey, env.SortKey),
		WithTTL(env.TTLAttribute, 0),
		WithHolderLabel(env.Holder),
	}
	return New(client, env.Table, append(defaults, opts...)...)
}
