package singleton

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/sqldriver"
)

// sqlTimeouts holds PostgreSQL's limits for a transaction in milliseconds. Zero means no limit.
//
// It has no lock_timeout, which would still limit a page that raises statement_timeout.
type sqlTimeouts struct{ idle, statement int64 }

func (t sqlTimeouts) atMost(limit sqlTimeouts) sqlTimeouts {
	return sqlTimeouts{min(t.idle, cmp.Or(limit.idle, t.idle)), min(t.statement, cmp.Or(limit.statement, t.statement))}
}

// set returns the statements that apply the limits to the current transaction.
func (t sqlTimeouts) set() string {
	return fmt.Sprintf("SET LOCAL idle_in_transaction_session_timeout = %d; SET LOCAL statement_timeout = %d", t.idle, t.statement)
}

// waitsForRow matches the context that the server adds only while a statement waits for another transaction, as in
// "while updating tuple (0,1)".
var waitsForRow = regexp.MustCompile(`(?m)^while .* \(\d+,\d+\) in relation `)

// exceeded returns the setting that can have ended a page, or "". After an idle timeout the server closes the
// connection, so the driver may report no code.
func (t sqlTimeouts) exceeded(err error, took time.Duration) (setting string, limit time.Duration) {
	_, broken := errors.AsType[*net.OpError](err)
	switch state := sqlState(err); {
	case state == sqldriver.LockNotAvailable, state == statementCanceled && waitsForRow.MatchString(sqldriver.ErrorField(err, "Where")):
		return "lock_timeout", time.Duration(t.statement) * time.Millisecond
	case state == statementCanceled:
		setting, limit = "statement_timeout", time.Duration(t.statement)*time.Millisecond
	case state == idleTimeout, broken, errors.Is(err, driver.ErrBadConn):
		setting, limit = "idle_in_transaction_session_timeout", time.Duration(t.idle)*time.Millisecond
	}

	if took < limit {
		return "", 0
	}
	return setting, limit
}

// heldLock is a lock of another process.
type heldLock struct {
	pid   int
	table string // empty for an advisory lock
}

// findBlockingLock returns a lock that may have blocked a page, or the zero value. The error of a statement that waits
// for a table or an advisory lock, or behind another waiter for a row, is the same as that of a slow statement.
func (t *progressTable) findBlockingLock(ctx context.Context) (lock heldLock) {
	const query = `SELECT l.pid, coalesce(c.oid::regclass::text, '') FROM pg_locks l LEFT JOIN pg_class c ON c.oid = l.relation
		WHERE l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
		AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
		AND (l.locktype = 'advisory' OR l.locktype IN ('relation', 'tuple') AND c.relpersistence <> 't'
			AND has_table_privilege(c.oid, 'SELECT, INSERT, UPDATE, DELETE'))
		ORDER BY c.oid IS NULL, l.granted DESC LIMIT 1`

	_ = t.update(ctx, func(tx sqldriver.Tx) error { return tx.Scan(ctx, into(&lock.pid, &lock.table), query) }) // only for advice
	return lock
}

// explainTimeout names the cause in the error of a page that the server has ended. It advises smaller pages or a longer
// lease only for a slow page, because a page that waits would then just hold its locks for longer.
func (l *sqlLoop) explainTimeout(ctx context.Context, err error, took time.Duration) error {
	setting, limit := l.table.pageTimeouts.exceeded(err, took)
	detour, detourTook := l.table.db.Detour()
	lease := l.run.lease.Duration()

	var lock heldLock
	if setting == "statement_timeout" {
		lock = l.table.findBlockingLock(ctx)
	}
	if lock.pid != 0 && lock.table == "" { // a service can hold such a lock for days, as for an election
		err = fmt.Errorf("%w; first check whether the page waits for an advisory lock, which process %d holds", err, lock.pid)
	}

	switch {
	case setting == "":
		return err
	case detourTook > limit/2: // without the chain, an alert quotes the statement instead of the broken connection
		return fmt.Errorf("singleton: use tx instead of the pool for %q: the page timed out after it had waited %s for that statement, which may need a row that the page has locked: %s",
			cut.Short(strings.Join(strings.Fields(detour), " "), 200), detourTook.Round(time.Millisecond), err.Error())
	case setting == "lock_timeout":
		return fmt.Errorf("singleton: a lock blocked the page: %w; %s", err, sqldriver.LockAdvice)
	case lock.table != "":
		return fmt.Errorf("singleton: a lock on %s probably blocked the page: %w; %s", lock.table, err, sqldriver.LockAdvice)
	case took < lease:
		return fmt.Errorf("%w; the page took %s, and the role or database limits %s to %s: use smaller pages, or start each page with SET LOCAL %s = %d",
			err, took.Round(time.Millisecond), setting, limit, setting, lease.Milliseconds())
	default:
		return fmt.Errorf("%w; the page took %s, and its statements and pauses are each limited to the lease of %s: use smaller pages, or raise Lease", err, took.Round(time.Millisecond), lease)
	}
}
