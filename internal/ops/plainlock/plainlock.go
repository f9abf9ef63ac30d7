// Package plainlock lists the locks of a table, and keeps the commands for jobs from acting on a plain lock, which
// no job has used.
package plainlock

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
)

// List scans the table of a client from [operator.OpenTable], and describes each lock as a job of which only the name
// is known. It returns a warning if the list is partial.
func List(ctx context.Context, c *operator.Client) (locks []catalog.Job, warning string, _ error) {
	names, partial, err := c.Suggest.List(ctx)
	if err != nil {
		return nil, "", fmt.Errorf("cannot list the locks, so pass their names: %w", c.AWS.Explain(err, "dynamodb:Scan", c.TableLabel()))
	}

	// Acquire accepts control characters in a name, but Look rejects them.
	unreadable := ""
	for _, name := range names {
		if strings.ContainsFunc(name, unicode.IsControl) {
			unreadable = name
			continue
		}
		locks = append(locks, catalog.FromTable(name))
	}

	var reasons []string
	if unreadable != "" {
		reasons = append(reasons, fmt.Sprintf("the commands cannot read a lock with a control character in its name, such as %q", unreadable))
	}
	if partial != "" {
		reasons = append(reasons, partial+": to see other locks, pass their names")
	}
	if len(reasons) > 0 {
		warning = "the list is partial, because " + strings.Join(reasons, ", and ")
	}
	return locks, warning, nil
}

// Reject returns [NotAJob] for a plain lock. It reads only a table's lock, and ignores a failed read.
func Reject(ctx context.Context, c *operator.Client, j catalog.Job) error {
	if j.Origin != catalog.Table {
		return nil
	}

	lock, _ := c.Look(ctx, j.Spec.Name)
	if health.PlainLock(j, lock) {
		return NotAJob(j.Spec.Name)
	}
	return nil
}

// NotAJob returns the error of a command that needs a job, for a plain lock.
func NotAJob(name string) error {
	return fmt.Errorf("%s is a plain lock, and this command applies only to jobs", name)
}
