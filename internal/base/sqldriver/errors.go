package sqldriver

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// ErrorField returns a field of the server's error, such as Where or Routine, or "". The errors of pgx and lib/pq have
// the same fields, but no method that returns them.
func ErrorField(err error, name string) string {
	cause, ok := errors.AsType[interface {
		error
		SQLState() string
	}](err)
	if !ok {
		return ""
	}

	value := reflect.Indirect(reflect.ValueOf(cause))
	if value.Kind() != reflect.Struct || value.FieldByName(name).Kind() != reflect.String {
		return ""
	}
	return value.FieldByName(name).String()
}

// LockNotAvailable is the code of a statement that has reached lock_timeout.
const LockNotAvailable = "55P03"

// LockAdvice is the remedy for a statement that has waited too long for a lock.
const LockAdvice = "find the transaction that holds it in pg_stat_activity, and end or shorten that transaction"

// rowSecurityAdvice names BYPASSRLS last, because a job that selects a tenant through its policy would then change
// every tenant's rows.
const rowSecurityAdvice = "if the policies select the job's rows, as for a tenant, start each page or transaction with SET LOCAL row_security = on. " +
	"Only if the job needs every row, and your application has another role, give the job's role BYPASSRLS"

// ExplainRowSecurity adds the remedy, once, to the error of a statement that a policy would affect. It returns any
// other error unchanged, including nil.
func ExplainRowSecurity(err error) error {
	// A missing grant has the same code, and the server may translate its messages.
	if ErrorField(err, "Routine") != "check_enable_rls" || strings.Contains(err.Error(), rowSecurityAdvice) {
		return err
	}
	return fmt.Errorf("%w; %s", err, rowSecurityAdvice)
}
