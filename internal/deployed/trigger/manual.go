package trigger

import (
	"context"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/deployed/wait"
)

// LocalTicklessAlias replaces [LocalAlias] if the trigger's input has no tick.
const LocalTicklessAlias = LocalAlias + "-constant"

// CutLocalAlias removes either local alias from a function name.
func CutLocalAlias(function string) (name string, found bool) {
	if name, found = strings.CutSuffix(function, LocalTicklessAlias); found {
		return name, true
	}
	return strings.CutSuffix(function, LocalAlias)
}

// AwaitTick waits for the next whole second and returns it as the tick of a manual run. An
// earlier run may already have used the current second.
func AwaitTick(ctx context.Context, now time.Time) (time.Time, error) {
	tick := now.Truncate(time.Second).Add(time.Second)
	if !wait.For(ctx, tick.Sub(now)) {
		return time.Time{}, ctx.Err()
	}
	return tick, nil
}
