// Package lockenv reads the environment variables that describe a lock table. Jobs and
// lockkit.NewFromEnv both use it, so that they agree on the table's keys and TTL attribute.
package lockenv

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// The names of the variables.
const (
	Table        = "SOLOTICK_LOCK_TABLE"
	PartitionKey = "SOLOTICK_LOCK_PARTITION_KEY"
	SortKey      = "SOLOTICK_LOCK_SORT_KEY"
	TTLAttribute = "SOLOTICK_LOCK_TTL_ATTRIBUTE"
)

// Settings describes a lock table, and the process that uses it.
type Settings struct {
	Table        string
	PartitionKey string
	SortKey      string // empty if the table has no sort key
	TTLAttribute string // empty if lock items do not expire
	// Holder is the log stream's name, so that operators can find the holder's logs. Without a
	// log stream, it is the function's name.
	Holder string
}

// Read returns the settings, with defaults for empty variables. Its error lists a missing table
// and every invalid attribute name. It leaves the validation of the table's name to lockkit.New.
func Read(getenv func(string) string) (Settings, error) {
	var problems []error
	if getenv(Table) == "" {
		problems = append(problems, missingTable(getenv))
	}
	for _, name := range []string{PartitionKey, SortKey, TTLAttribute} {
		if value := getenv(name); value != "" && !IsAttribute(value) {
			problems = append(problems, fmt.Errorf("invalid %s %q: must be an attribute name of up to 255 bytes without spaces", name, value))
		}
	}
	if err := errors.Join(problems...); err != nil {
		return Settings{}, err
	}

	s := Settings{
		Table:        getenv(Table),
		PartitionKey: cmp.Or(getenv(PartitionKey), "pk"),
		SortKey:      cmp.Or(getenv(SortKey), "sk"),
		TTLAttribute: getenv(TTLAttribute),
		Holder:       cmp.Or(getenv("AWS_LAMBDA_LOG_STREAM_NAME"), getenv("AWS_LAMBDA_FUNCTION_NAME")),
	}
	if s.SortKey == "none" {
		s.SortKey = ""
	}
	return s, nil
}

// missingTable returns the error for an empty [Table]. A job that uses the installation must not set
// that variable, because it also selects the table of the job's own lock.
func missingTable(getenv func(string) string) error {
	isJob := getenv("SOLOTICK_SPEC") != "" || getenv("AWS_LAMBDA_EXEC_WRAPPER") == "/opt/solotick"
	if isJob {
		return errors.New(Table + " is not set, and setting it would move this job's own lock, so completed ticks could run again and alerts would stop: " +
			"put the table's name in a variable of your own, and call lockkit.New with WithTTL")
	}
	return errors.New(Table + " is not set: must be the name or ARN of the lock table; in the CDK, pass LockTable.Environment to the function")
}

// IsAttribute reports whether [Read] accepts value as the name of an attribute.
func IsAttribute(value string) bool {
	return value != "" && len(value) <= 255 && !strings.ContainsAny(value, " \t\n\f\r")
}

// SendVariable lets the packages dynamo and postgres send a local run's messages, if its value is "true".
const SendVariable = "SOLOTICK_SEND"

// IsLocalRun reports whether `solotick up` or `solotick invoke` has started this process. They set a dummy secret
// key, which no flag or file can replace.
func IsLocalRun() bool { return os.Getenv("AWS_SECRET_ACCESS_KEY") == "local" }

// IsTest reports whether this program is a test, even during its initialization. Unlike testing.Testing, it does not link
// package testing into deployed functions. The build information cannot tell, because a main package's test copies it.
func IsTest() bool { return isTestCommand(os.Args) }

// isTestCommand relies on the flags that `go test` always passes, or on the default name of a compiled test.
func isTestCommand(args []string) bool {
	isTestFlag := func(arg string) bool { return strings.HasPrefix(arg, "-test.") }
	return slices.ContainsFunc(args, isTestFlag) || len(args) > 0 && strings.HasSuffix(args[0], ".test")
}
