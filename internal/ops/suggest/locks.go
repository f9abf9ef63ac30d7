package suggest

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
)

// Locks lists and suggests the names of a table's locks. A table accepts any job name, so a typo would
// otherwise go unnoticed. The zero value suggests nothing, which suits a stack: it rejects unknown names.
type Locks struct {
	Client *dynamodb.Client
	Table  manifest.Table
	Locks  *lockkit.LockTable

	names atomic.Pointer[[]string] // the result of Names
}

// For returns existing lock names for a lock that was not found, best match first. The result is nil if
// the lock exists. It is empty but not nil if no name is similar or the scan fails.
func (l *Locks) For(ctx context.Context, seen control.State) []string {
	if seen.Exists || l.Locks == nil {
		return nil
	}
	return Closest(seen.Job, l.Names(ctx))
}

// ForName is like [Locks.For] but reads the lock first. It returns nil if the read fails.
func (l *Locks) ForName(ctx context.Context, name string) []string {
	if l.Locks == nil {
		return nil
	}
	seen, err := control.New(l.Locks).Look(ctx, name)
	if err != nil {
		return nil
	}
	return l.For(ctx, seen)
}

// NoLock returns a warning that the lock was not found, with the names that [Locks.For]
// suggested. It returns "" if similar is nil.
func (l *Locks) NoLock(similar []string) string {
	if similar == nil {
		return ""
	}
	text := fmt.Sprintf("No lock with this name was found in table %q", l.Table.Name)
	if len(similar) > 0 {
		text += "; similar names: " + strings.Join(similar, ", ")
	}
	return text + "."
}

// To suggest similar names, Names reads one Scan page: at most 1 MB, or 128 read units.
const (
	maxNames     = 1000
	namesTimeout = 3 * time.Second
)

// Names returns the lock names in the first scan page. It ignores errors, such as a missing permission,
// because suggestions are optional. It keeps its first result, because the web UI asks at each refresh.
func (l *Locks) Names(ctx context.Context) (names []string) {
	if known := l.names.Load(); known != nil {
		return *known
	}

	ctx, cancel := context.WithTimeout(ctx, namesTimeout)
	defer cancel()
	in, prefix := l.scanInput()
	in.Limit = aws.Int32(maxNames)
	if out, err := l.Client.Scan(ctx, in, func(o *dynamodb.Options) { o.Retryer = aws.NopRetryer{} }); err == nil {
		for _, item := range out.Items {
			names = append(names, l.nameOf(item, prefix))
		}
	}

	l.names.Store(new(names))
	return names
}
