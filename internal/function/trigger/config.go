package trigger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/function/coldstart"
	"github.com/solotick/solotick/internal/function/redact"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	// InputsVariable names the environment variable with a JSON array of constant rule or
	// schedule inputs, or their hashes. An event that matches an entry runs under a lock.
	InputsVariable = "SOLOTICK_INPUTS"
	// NameVariable names the environment variable whose value replaces the function's ARN in
	// lock names.
	NameVariable = "SOLOTICK_LOCK_NAME"
	// PrimaryVariable names the environment variable that selects one [Event.Trigger]. That
	// trigger's lock name omits the usual #TRIGGER suffix. `solotick up` sets the variable, so
	// that a job and its lock have the same name.
	PrimaryVariable = "SOLOTICK_LOCK_TRIGGER"
	// TableVariable names the environment variable with the lock table.
	TableVariable = "SOLOTICK_LOCK_TABLE"
	// PartitionedVariable names the environment variable that is "true" if an adopted function's
	// handler processes only its run's partition.
	PartitionedVariable = "SOLOTICK_PARTITIONED"
	// LocalAlias is a Lambda alias that `solotick up` provides for each adopted function.
	// `solotick run` sends a tick and expects a run result, but an adopted function has its own
	// event and response formats. An invocation through this alias converts in both directions.
	LocalAlias = ":tick"
	// DefaultResource is the name of the lock table and the event bus if no table is configured.
	DefaultResource = "solotick"
	// NotRun precedes the reason in the error for a tick that was dropped without calling the
	// handler.
	NotRun = "the handler did not run: "
	// RuntimeExited precedes the exit status in the error for a run whose runtime crashed. The wrapper
	// survives such a crash, so the run ends as failed and releases its lock.
	RuntimeExited = "the runtime exited: "

	// initAllowance is the time that [Config.MinTimeout] allows for initialization. After a
	// crash, Lambda initializes the function again and counts that time against the next
	// invocation.
	initAllowance = 2 * time.Second
)

// ErrNoContinuations means that a named job's settings include FinishWithin, but its stack has no
// observer function to resume unfinished ticks.
var ErrNoContinuations = errors.New("with a name, finishWithin and partitions require the CDK construct, whose observer invokes the function again: remove the name to use the installation, or deploy the function with cdk.NewSingletonJob")

// Config is the wrapper's configuration. The zero value describes an adopted function that
// sets none of solotick's environment variables.
type Config struct { //nolint:recvcheck // only loading takes a pointer
	// Settings is the content of SOLOTICK_SPEC, without defaults.
	Settings job.Spec
	// Name is the value of [NameVariable].
	Name string
	// Final is set if the handler is also called for the final step of a partitioned tick. It
	// does not apply to a function that calls solotick.Start, whose code decides.
	Final bool

	callsStart bool
	primary    string
	inputs     []any
	garbled    string // the value of SOLOTICK_INPUTS, if it is not a JSON array
	misnamed   bool   // SOLOTICK_SPEC cannot be parsed, but appears to name a job
}

// Load reads and validates a function's environment variables. [Config.Named] is valid even
// after an error.
func Load(getenv func(string) string) (Config, error) { return load(getenv, false) }

// MarksGo reports whether a function's variables mark it as a Go function that uses the
// installation. The caller must rule out that the function has the wrapper.
func MarksGo(getenv func(string) string) bool {
	return getenv(describe.Spec) != "" && getenv(TableVariable) == ""
}

// LoadGo is like [Load] for a function that [MarksGo] accepts. If SOLOTICK_SPEC has a name, the
// function calls solotick.Start. Otherwise it calls solotick.Wrap, and is adopted like a function
// behind the wrapper.
func LoadGo(getenv func(string) string) (Config, error) { return load(getenv, true) }

func load(getenv func(string) string, inGo bool) (Config, error) {
	c := Config{Name: getenv(NameVariable), primary: getenv(PrimaryVariable)}

	// Read the inputs first, so that an invalid setting cannot unlock them.
	inputs := getenv(InputsVariable)
	value, _ := decode([]byte(inputs))
	c.inputs, _ = value.([]any)
	if c.inputs == nil {
		c.garbled = inputs
	}

	var err error
	if text := getenv(describe.Spec); text != "" {
		c.Settings, err = describe.ReadSpec(job.Spec{}, text)
		if err != nil {
			c.misnamed = strings.Contains(strings.ToLower(text), `"name"`)
			c.callsStart = inGo && c.misnamed
			return c, err
		}
		c.callsStart = inGo && c.Named()
		if err := c.validateSettings(); err != nil {
			return c, fmt.Errorf("invalid %s %q: %w", describe.Spec, text, err)
		}
	}

	if err := c.readPartitioning(getenv); err != nil {
		return c, err
	}

	if c.Named() && !c.callsStart && (inputs != "" || c.Name != "") {
		return c, fmt.Errorf("%s and %s cannot be used if %s has a name: remove the name to keep the function's own triggers", InputsVariable, NameVariable, describe.Spec)
	}
	if c.Name != "" {
		if err := checkLockName(c.Name); err != nil {
			return c, err
		}
	}
	if c.garbled != "" {
		return c, redact.Invalid(InputsVariable, inputs, errors.New(`must be a JSON array of inputs, such as [{"report": "daily"}]`))
	}

	return c, nil
}

// checkLockName returns an error unless the value of [NameVariable] is a valid job name.
func checkLockName(name string) error {
	err := job.Spec{Name: name}.Validate()
	if err == nil {
		return nil
	}
	// Validate starts its error with the name. If it does not, the name may be anywhere, so omit the text.
	quotedJob := "job " + cut.Quote(name, 80)
	problem, found := strings.CutPrefix(err.Error(), quotedJob+": ")
	if !found {
		problem = "must be a valid job name"
	}
	return &redact.ValueError{Subject: "invalid " + NameVariable, Value: ": " + quotedJob, Problem: errors.New(problem)}
}

func (c Config) validateSettings() error {
	s := c.Settings
	if s.Policy == job.Queue && !c.callsStart {
		return errors.New(`the policy "queue" is not supported, because solotick does not store a queued tick's event for the handler: choose "wait"`)
	}
	if !c.Named() {
		// Each invocation supplies the real name and timeout.
		s.Name = "function"
		s.Timeout = 0
	}
	err := s.Validate()
	if err == nil {
		return nil
	}
	text := err.Error()
	if !c.Named() {
		text = strings.ReplaceAll(text, fmt.Sprintf("job %q: ", s.Name), "")
	}
	if slices.ContainsFunc([]time.Duration{s.Lease, s.FinishWithin, s.MaxAge, s.CatchUp, s.WorkTime}, func(d time.Duration) bool { return d > 0 && d < time.Millisecond }) {
		text += `; a duration without a unit is in nanoseconds, so use a string such as "30s" or "1h"`
	}
	return errors.New(text)
}

func (c *Config) readPartitioning(getenv func(string) string) error {
	for _, name := range []string{describe.Final, PartitionedVariable} {
		if value := getenv(name); value != "" && value != "true" && value != "false" {
			return redact.Invalid(name, value, errors.New("must be true or false"))
		}
	}
	n := c.Settings.Partitions
	if n > 0 && !c.Named() && getenv(PartitionedVariable) != "true" {
		return fmt.Errorf("%s has %d partitions, but an unchanged handler would do all the work in each of them: process only the run's partition, then set %s=true", describe.Spec, n, PartitionedVariable)
	}
	c.Final = n > 0 && getenv(describe.Final) == "true"
	return nil
}

// CallsStart reports whether the function calls solotick.Start and uses the installation. Its
// handler does not see the event, so all triggers share one lock and [Event.Trigger] is empty. It
// rejects [Unlocked] events, and its settings have the defaults of [job.Spec].
func (c Config) CallsStart() bool { return c.callsStart }

// CatchesUp reports whether the handler gets the interval since the last completed tick. Otherwise the
// function is a plain function, whose handler sees only its event.
func (c Config) CatchesUp() bool { return c.callsStart || c.Settings.FinishWithin > 0 }

// Named reports whether SOLOTICK_SPEC names a job. Every event is then a run of that job, and
// Config's other methods apply only if [Config.CallsStart] is true.
func (c Config) Named() bool { return c.Settings.Name != "" || c.misnamed }

// Skips reports whether the user chose an overlap policy other than "wait". With such a
// policy, the wrapper does not report a skipped tick as an error.
func (c Config) Skips() bool { return cmp.Or(c.Settings.Policy, job.Wait) != job.Wait }

// LockName returns FUNCTION[#alias/ALIAS][#TRIGGER] for an invoked ARN and an [Event.Trigger].
// FUNCTION is c.Name if set, and otherwise the unqualified ARN. All versions of a function
// share a lock, so that a deployment does not change the lock's name.
func (c Config) LockName(invokedARN, trigger string) string {
	const unqualified = 7 // arn:partition:lambda:region:account:function:name
	parts := strings.Split(invokedARN, ":")
	name := cmp.Or(c.Name, strings.Join(parts[:min(len(parts), unqualified)], ":"))
	if len(parts) > unqualified {
		if q := parts[unqualified]; !strings.HasPrefix(q, "$") && strings.Trim(q, "0123456789") != "" {
			name += "#alias/" + q
		}
	}
	if trigger != "" && trigger != c.primary {
		name += "#" + trigger
	}
	return name
}

// TimeoutError reports a function timeout that is too short for the lock.
type TimeoutError struct{ Timeout, Min time.Duration }

// Error returns a message that includes the minimum timeout.
func (e *TimeoutError) Error() string {
	if e.Min > lambdalimit.Timeout { // Lambda may not allow it
		return fmt.Sprintf("the settings in %s need a timeout of %s, but it is %s: shorten the lease or the work time, or raise the function's timeout if Lambda allows it", describe.Spec, e.Min, e.Timeout)
	}
	return fmt.Sprintf("a timeout of %s is too short to take over and release the lock: set the function's timeout to at least %d seconds", e.Timeout, e.Min/time.Second)
}

// MinTimeout returns the smallest safe function timeout: 6 seconds with the default settings.
func (c Config) MinTimeout() time.Duration {
	const limit = 2*job.MaxLease + 2*job.LongestTimeout // only invalid settings need more
	least := c.derive(job.MinTimeout)                   // no derived setting shrinks with a longer timeout
	timeout := min(max((least.Overhead()+least.WorkTime).Truncate(time.Second), job.MinTimeout), limit)
	for !fits(c.derive(timeout)) && timeout < limit {
		timeout += time.Second
	}
	if c.callsStart {
		return timeout
	}
	return timeout + initAllowance
}

// Spec returns the settings of a lock for a function's configured timeout. It returns a
// [TimeoutError] if the timeout is below [Config.MinTimeout].
func (c Config) Spec(lock string, timeout time.Duration) (job.Spec, error) {
	if timeout > job.LongestTimeout {
		return job.Spec{}, fmt.Errorf("invalid timeout %s: must be at most %s", timeout, job.LongestTimeout)
	}
	if least := c.MinTimeout(); timeout < least {
		return job.Spec{}, &TimeoutError{Timeout: timeout, Min: least}
	}
	return c.SpecWithin(lock, timeout, 0)
}

// SpecWithin is like [Config.Spec], but takes the invocation's remaining time, because Lambda
// does not report the configured timeout to a function. That timeout may exceed the remaining
// time by up to initTime; see package coldstart.
func (c Config) SpecWithin(lock string, left, initTime time.Duration) (job.Spec, error) {
	s := c.derive(min(left.Round(time.Second), job.LongestTimeout))
	if c.Settings.WorkTime == 0 { // leave time to outlast the longer lease of a holder with no init delay
		takeover := c.derive((left + initTime).Round(time.Second)).Lease + job.MinMargin
		s.WorkTime = max(min(s.WorkTime, s.Timeout-s.Reserve-takeover), job.MinWork)
	}
	s, shortened := coldstart.Fit(s, left, initTime)
	if shortened {
		s.Timeout = 0 // Fit used the exact remaining time, which s.Timeout only approximates
	} else if !fits(s) {
		return job.Spec{}, c.tooShort(s.Timeout, initTime.Round(time.Second))
	}
	s.Name = lock
	return s, nil
}

func (c Config) tooShort(left, initTime time.Duration) error {
	if initTime <= initAllowance {
		return &TimeoutError{Timeout: left, Min: c.MinTimeout()}
	}
	return fmt.Errorf("after %s of initialization, %w", initTime, &TimeoutError{Timeout: left, Min: c.MinTimeout() - initAllowance + initTime})
}

// derive fills in the settings that the user omitted.
func (c Config) derive(timeout time.Duration) job.Spec {
	s := c.Settings
	s.Timeout = timeout
	if c.callsStart {
		return s.WithDefaults()
	}
	s.Policy = cmp.Or(s.Policy, job.Wait)
	s.Lease = cmp.Or(s.Lease, min(max((timeout/3).Truncate(time.Second), job.MinLease), job.DefaultLease))
	s.Reserve = cmp.Or(s.Reserve, min(max((timeout/15).Truncate(time.Millisecond), time.Second), job.DefaultReserve))
	// By default, keep up to half of the timeout for the handler. A run that waits too long for
	// the lock then fails before the handler starts, instead of being killed midway.
	s.WorkTime = cmp.Or(s.WorkTime, max(min(timeout/2, timeout-s.Overhead()).Truncate(time.Second), job.MinWork))
	return s
}

func fits(s job.Spec) bool { return s.Overhead()+s.WorkTime <= s.Timeout }
