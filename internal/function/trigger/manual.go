package trigger

import (
	"context"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
)

// LocalTicklessAlias is used instead of [LocalAlias] for a function whose rule or schedule
// sends a constant input, which contains no tick.
const LocalTicklessAlias = LocalAlias + "-constant"

// CutLocalAlias removes the suffix [LocalAlias] or [LocalTicklessAlias] from a function name.
func CutLocalAlias(function string) (name string, found bool) {
	if name, found = strings.CutSuffix(function, LocalTicklessAlias); found {
		return name, true
	}
	return strings.CutSuffix(function, LocalAlias)
}

// AwaitTick waits for the next whole second and returns it as the tick of a manual run. It
// avoids the current second, because an earlier run may have completed that tick, which would
// make this run a duplicate.
func AwaitTick(ctx context.Context, now time.Time) (time.Time, error) {
	tick := now.Truncate(time.Second).Add(time.Second)
	if !wait.For(ctx, tick.Sub(now)) {
		return time.Time{}, ctx.Err()
	}
	return tick, nil
}
