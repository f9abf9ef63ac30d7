package adopt

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wiring"
)

const (
	busVariable        = "SOLOTICK_EVENT_BUS"
	runVariable        = "SOLOTICK_RUN"
	samVariable        = "AWS_SAM_LOCAL"
	initializationType = "AWS_LAMBDA_INITIALIZATION_TYPE"
)

// Resolve returns a copy of a function's variables with solotick's defaults, and without the
// values that solotick ignores. It also returns warnings, and all errors other than those of
// [trigger.Load].
func Resolve(variables map[string]string, config trigger.Config, onLambda bool) (own map[string]string, warnings []string, errs []error) {
	if i := variables[initializationType]; i == "snap-start" {
		errs = append(errs, fmt.Errorf("%s is %q: SnapStart is not supported, because restored environments would share the lock client's state; turn SnapStart off", initializationType, i))
	}
	own, warnings = wiring.WithoutForeign(variables, !config.Named(), onLambda)
	mayUseInstallation := !config.Named() || config.CallsStart()
	if mayUseInstallation && own[trigger.TableVariable] == "" { // use the resources of `solotick install`
		own[trigger.TableVariable] = trigger.DefaultResource
		if _, set := own[busVariable]; !set {
			own[busVariable] = trigger.DefaultResource
		}
	}
	if err := wiring.Check(own); err != nil {
		errs = append(errs, err)
	}
	return own, warnings, errs
}

// Check predicts how a Go function treats its configured variables on AWS; see
// [trigger.MarksGo]. It does no I/O. Each error makes ticks fail or run without the lock. A
// warning describes a value that may do so. Both can quote the value of a variable.
func Check(configured map[string]string) (errs []error, warnings []string) {
	variables := OnAWS(configured)
	config, err := trigger.LoadGo(func(name string) string { return variables[name] })
	_, warnings, errs = Resolve(variables, config, true)
	for _, err := range []error{err, CheckSAM(variables)} {
		if err != nil {
			errs = append(errs, err)
		}
	}
	return errs, warnings
}

// OnAWS returns a function's configured variables with placeholders for those that Lambda adds.
func OnAWS(configured map[string]string) map[string]string {
	variables := map[string]string{"AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "role", "AWS_SECRET_ACCESS_KEY": "role"}
	maps.Copy(variables, configured)
	return variables
}

// OnLambda reports whether the variables come from AWS Lambda instead of an emulator. OS-only
// runtimes lack AWS_EXECUTION_ENV, so the temporary credentials of a role count too.
func OnLambda(variables map[string]string) bool {
	return variables[initializationType] != "" && variables[samVariable] != "true" &&
		(strings.HasPrefix(variables["AWS_EXECUTION_ENV"], "AWS_Lambda_") || strings.HasPrefix(variables["AWS_ACCESS_KEY_ID"], "ASIA"))
}

// SAMLocal reports whether the function runs under `sam local` without a lock table of its own
// in an emulator. A lock would then be acquired in the real table, with the developer's
// credentials.
func SAMLocal(variables map[string]string) bool {
	endpoint := cmp.Or(variables["DYNAMODB_ENDPOINT"], variables["AWS_ENDPOINT_URL_DYNAMODB"], variables["AWS_ENDPOINT_URL"])
	return variables[samVariable] == "true" && (variables[trigger.TableVariable] == "" || endpoint == "")
}

// UnderWrapper reports whether the wrapper started this process, directly or not. A second lock
// would then drop every tick as a duplicate of the wrapper's run. A placeholder that a user put in
// the variable does not count, because it lacks the run API's random path.
func UnderWrapper(variables map[string]string) bool {
	const secretSize = 26 // at least; see crypto/rand.Text
	address, local := strings.CutPrefix(variables[runVariable], "http://127.0.0.1:")
	_, secret, _ := strings.Cut(address, "/")
	return local && len(secret) >= secretSize
}

// CheckSAM returns an error if [SAMLocal] is true for a deployed function's variables.
func CheckSAM(variables map[string]string) error {
	if !SAMLocal(variables) {
		return nil
	}
	return errors.New(samVariable + " is true, so the function runs without the lock: remove the variable, which `sam local` sets itself")
}

// Environment returns the process's variables.
func Environment() map[string]string { return parseEnvironment(os.Environ()) }

// RestoreRole undoes a program's changes to the Region and credentials with which Lambda started it.
// A program sets them for its own clients, but the installation's lock table is in the function's Region, and
// only the function's role may use it. With another lock table, the changes may be meant for the lock.
func RestoreRole(variables map[string]string) {
	// Unlike a copy that this package could make, the file also precedes the program's init functions.
	text, _ := os.ReadFile("/proc/self/environ") // absent only outside Lambda
	initial := parseEnvironment(strings.Split(string(text), "\x00"))
	if initial["AWS_LAMBDA_RUNTIME_API"] == "" || cmp.Or(variables[trigger.TableVariable], trigger.DefaultResource) != trigger.DefaultResource {
		return
	}
	for _, group := range [][]string{{"AWS_REGION"}, {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}} {
		for _, name := range group {
			if initial[group[0]] != "" {
				variables[name] = initial[name]
			}
		}
	}
}

func parseEnvironment(entries []string) map[string]string {
	variables := map[string]string{}
	for _, entry := range entries {
		name, value, _ := strings.Cut(entry, "=")
		variables[name] = value
	}
	return variables
}
