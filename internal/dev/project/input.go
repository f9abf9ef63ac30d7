package project

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/dev/project/dotenv"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// input is what the user gives the functions.
type input struct {
	env      map[string]string
	unasked  map[string]bool // the names in env that only the file has that is read unasked
	schema   schema.Schema
	items    schema.Items
	commands []command
	notes    []string
}

// readInput reads all of it at once, so that a mistake shows before anything is built.
func (o Options) readInput() (*input, error) {
	in := &input{env: map[string]string{}, unasked: map[string]bool{}, items: schema.Items{}}
	var faults []error
	if l := o.Lease; l != 0 && (l < job.MinLease || l > job.MaxLease || l%time.Millisecond != 0) {
		faults = append(faults, fmt.Errorf("the lease is %s: expected %s to %s, in whole milliseconds", l, job.MinLease, job.MaxLease))
	}
	if info, err := os.Stat(o.DotEnv); err == nil && info.Mode().IsRegular() { // a folder of that name is Python's
		if in.env, err = in.readVariables(o.DotEnv); err != nil { // it may be another tool's
			in.notes = append(in.notes, "Nothing is taken from "+o.DotEnv+": "+err.Error())
			in.env = map[string]string{}
		}
	}
	given := map[string]string{}
	for _, path := range o.EnvFiles {
		env, err := in.readVariables(path)
		faults = append(faults, err)
		maps.Copy(given, env)
	}
	for _, pair := range o.Env {
		name, value, err := parseVariable(pair)
		faults = append(faults, err)
		given[name] = value
	}
	for name := range in.env {
		if _, is := given[name]; !is {
			in.unasked[name] = true
		}
	}
	maps.Copy(in.env, given)
	in.leaveOut(in.env, "Variables left out, because solotick sets them itself: ", func(name string) bool {
		overridden := lockSettings.MatchString(name) && slices.Contains(o.Overrides, name+"="+in.env[name])
		return reservedNames.MatchString(name) && !overridden
	})
	faults = append(faults, in.readSchemas(o))
	if err := errors.Join(faults...); err != nil {
		return nil, err // and not that an item has no table
	}
	faults = append(faults, in.readCommands(o))
	for _, path := range o.Items {
		faults = append(faults, readFile(path, func(text []byte) error {
			items, err := in.schema.Items(text, path)
			if err == nil {
				err = items.Check(in.schema.Tables)
			}
			in.items.Merge(items)
			return err
		}))
	}
	return in, errors.Join(faults...)
}

// readFile reads a text file, and names it in the error of what is done with the text.
func readFile(path string, use func(text []byte) error) error {
	text, err := textfile.Read(path)
	if err != nil {
		return err
	}
	if err := use([]byte(text)); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// parseVariable reads what was typed behind --env.
func parseVariable(pair string) (name, value string, err error) {
	name, value, is := strings.Cut(pair, "=")
	switch {
	case !is:
		err = fmt.Errorf("--env has %q, without a value: expected NAME=VALUE", name)
	case len(name) == 1 && variableName.MatchString(name+name):
		err = fmt.Errorf("--env has the name %q: Lambda takes only names of two characters or more", name)
	case !variableName.MatchString(name):
		err = fmt.Errorf("--env has the name %q: Lambda takes only names of %s", name, wantName)
	case strings.ContainsRune(value, 0):
		err = fmt.Errorf("--env %s has a NUL byte, which no variable can hold", name)
	}
	return name, value, err
}

// variableName is what Lambda takes.
var variableName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]+$`)

const wantName = "two or more letters, digits and underscores that begin with a letter"

// reservedNames are the variables that say which AWS a function has. A file that was written
// for other tools often has them, and the jobs must not get to a real account by it. The
// endpoints of single services are the user's: he may have a stand-in for his queue.
var reservedNames = regexp.MustCompile(`^(SOLOTICK_(LOCK_.*|EVENT_BUS|DESCRIBE|SPEC)|DYNAMODB_ENDPOINT|LAMBDA_(TASK_ROOT|RUNTIME_DIR)|AWS_(` +
	`ENDPOINT_URL|ENDPOINT_URL_DYNAMODB|ENDPOINT_URL_EVENTBRIDGE|IGNORE_CONFIGURED_ENDPOINT_URLS|` +
	`REGION|DEFAULT_REGION|PROFILE|DEFAULT_PROFILE|CONFIG_FILE|SHARED_CREDENTIALS_FILE|` +
	`ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|ROLE_ARN|WEB_IDENTITY_TOKEN_FILE|CONTAINER_.*|` +
	`EXECUTION_ENV|LAMBDA_(FUNCTION_.*|INITIALIZATION_TYPE|MAX_CONCURRENCY|LOG_GROUP_NAME|LOG_STREAM_NAME|RUNTIME_API)))$`)

// lockSettings matches the reserved variables that [Options.Overrides] can set.
var lockSettings = regexp.MustCompile(`^SOLOTICK_(LOCK_.*|EVENT_BUS)$`)

// readVariables reads a file of variables, without those that Lambda does not take: another
// tool may need them.
func (in *input) readVariables(path string) (env map[string]string, err error) {
	err = readFile(path, func(text []byte) (err error) {
		env, err = dotenv.Parse(string(text), os.LookupEnv)
		return err
	})
	in.leaveOut(env, "Variables of "+path+" left out, because Lambda takes only names of "+wantName+": ",
		func(name string) bool { return !variableName.MatchString(name) })
	return env, err
}

// leaveOut removes variables, and notes which.
func (in *input) leaveOut(env map[string]string, why string, is func(name string) bool) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if is(name) {
			names = append(names, name)
			delete(env, name)
			delete(in.unasked, name)
		}
	}
	if names != nil {
		in.notes = append(in.notes, why+strings.Join(names, ", "))
	}
}

// dotEnvNote says in a line what the functions get from the file that is read unasked.
func (in *input) dotEnvNote(file string) string {
	if len(in.unasked) == 0 {
		return ""
	}
	return fmt.Sprintf("The jobs get %s of %s.", count(len(in.unasked), "variable"), file)
}
