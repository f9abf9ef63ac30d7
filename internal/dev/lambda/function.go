package lambda

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/base/bootstrap"
	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Lambda's defaults and bounds.
const (
	DefaultTimeout         = 3 * time.Second
	DefaultMemoryMB        = 128
	DefaultMaxEnvironments = 10
	DefaultMaxEventAge     = 6 * time.Hour

	maxMemoryMB     = 10240
	maxRetries      = 2
	minEventAge     = time.Minute
	maxEnvironments = 1000
	maxConcurrency  = 1600
)

// Function describes a function to run. Only Name and Bootstrap are required.
type Function struct {
	// Name has 1 to 64 letters, digits, hyphens or underscores.
	Name string
	// Bootstrap is the path of the executable, and Args are its arguments.
	Bootstrap string
	Args      []string
	// Root is the task root and working directory. The default is the directory of Bootstrap.
	Root string
	// Handler is the handler name passed to the runtime. The default is "bootstrap".
	Handler string
	// Env holds additional environment variables. It can override the credentials, but not
	// Lambda's other reserved variables.
	Env map[string]string
	// EnvFor, if set, returns extra variables for one environment, such as a dedicated endpoint.
	// It is called once per process, possibly concurrently, and must not block. Invalid
	// variables fail the invocation.
	EnvFor func(environment string) map[string]string
	// Timeout limits an invocation, excluding init. The default is 3 seconds and the maximum is
	// [job.LongestTimeout].
	Timeout time.Duration
	// IgnoreTimeout reports the deadline to the function but does not enforce it. This lets a
	// frozen process resume after its deadline.
	IgnoreTimeout bool
	// LeaveRunning fails an invocation at its timeout without killing the process, as Lambda
	// sometimes does. The handler's late response is rejected, but the process can be reused.
	LeaveRunning bool
	// MaxConcurrency limits concurrent invocations in a process. The default is 1.
	//
	// A higher value emulates managed instances and sets AWS_LAMBDA_MAX_CONCURRENCY. The process
	// is not frozen between invocations. A timeout fails one invocation and leaves all handlers
	// running. An exit fails all of the process's invocations.
	MaxConcurrency int
	// MemoryMB is reported to the function but not enforced. The default is 128.
	MemoryMB int
	// MaxEnvironments limits the number of processes. The default is 10.
	MaxEnvironments int
	// Retries is the number of retries for a failed asynchronous event, from 0 to 2. Unlike in
	// Lambda, the default is 0.
	Retries int
	// RetryDelays are the delays before retries. The last delay repeats if needed. The default
	// is 1 and 2 minutes. See Options.Speed.
	RetryDelays []time.Duration
	// PauseFile is the path of this function's pause file; see package clock. If it is set,
	// debugger pauses are recorded there and do not count toward timeouts.
	PauseFile string
	// AwaitDebugger delays each process's first invocation until a debugger attaches and resumes
	// it. It requires PauseFile.
	AwaitDebugger bool
	// MaxEventAge is how long an asynchronous event may wait, 1 minute to 6
	// hours; 0 means 6 hours. See Options.Speed.
	MaxEventAge time.Duration
}

// function is a Function with its runtime state, which Service.mu guards.
type function struct {
	Function
	arn          string
	environments []*environment
	lastNumber   int
	deadLetters  []DeadLetter
	updated      time.Time // time of the last Update; environments that started earlier are outdated
	deleted      bool
	pauses       clock.Pauses
}

// now returns the time excluding debugger pauses. The function's deadlines use this clock.
func (fn *function) now() time.Time {
	now := time.Now()
	return now.Add(-fn.pauses.Total(now))
}

var namePattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// prepare validates f and returns a deep copy with defaults applied.
func (f Function) prepare() (Function, error) {
	if err := supported(); err != nil {
		return f, fmt.Errorf("lambda: function %q: %w", f.Name, err)
	}
	f.Env = maps.Clone(f.Env)
	f.Args = slices.Clone(f.Args)
	f.RetryDelays = slices.Clone(f.RetryDelays)
	f.Timeout = cmp.Or(f.Timeout, DefaultTimeout)
	f.Handler = cmp.Or(f.Handler, "bootstrap")
	f.MemoryMB = cmp.Or(f.MemoryMB, DefaultMemoryMB)
	f.MaxEnvironments = cmp.Or(f.MaxEnvironments, DefaultMaxEnvironments)
	f.MaxConcurrency = cmp.Or(f.MaxConcurrency, 1)
	f.MaxEventAge = cmp.Or(f.MaxEventAge, DefaultMaxEventAge)
	if f.RetryDelays == nil {
		f.RetryDelays = []time.Duration{time.Minute, 2 * time.Minute}
	}
	if err := f.validate(); err != nil {
		return f, fmt.Errorf("lambda: function %q: %w %w", f.Name, ErrInvalid, err)
	}
	bootstrap, err := filepath.Abs(f.Bootstrap)
	root, rootErr := filepath.Abs(cmp.Or(f.Root, filepath.Dir(bootstrap)))
	if err := errors.Join(err, rootErr); err != nil { // the working directory does not exist
		return f, fmt.Errorf("lambda: function %q: %w", f.Name, err)
	}
	f.Bootstrap = bootstrap
	f.Root = root
	return f, nil
}

// validate checks a Function after defaults are applied. The caller prefixes errors with "invalid".
func (f Function) validate() error {
	invalid := func(field, format string, args ...any) error { return fmt.Errorf(field+" "+format, args...) }
	switch {
	case !namePattern.MatchString(f.Name):
		return invalid("Name", "%q: must have 1 to 64 letters, digits, hyphens or underscores", f.Name)
	case f.Timeout < 0 || f.Timeout > job.LongestTimeout:
		return invalid("Timeout", "%v: must be positive and at most %v; set IgnoreTimeout to run longer", f.Timeout, job.LongestTimeout)
	case f.MemoryMB < DefaultMemoryMB || f.MemoryMB > maxMemoryMB:
		return invalid("MemoryMB", "%d: must be between %d and %d (default %d)", f.MemoryMB, DefaultMemoryMB, maxMemoryMB, DefaultMemoryMB)
	case f.MaxEnvironments < 0 || f.MaxEnvironments > maxEnvironments:
		return invalid("MaxEnvironments", "%d: must be between 1 and %d (default %d)", f.MaxEnvironments, maxEnvironments, DefaultMaxEnvironments)
	case f.MaxConcurrency < 0 || f.MaxConcurrency > maxConcurrency:
		return invalid("MaxConcurrency", "%d: must be between 1 and %d (default 1)", f.MaxConcurrency, maxConcurrency)
	case f.Retries < 0 || f.Retries > maxRetries:
		return invalid("Retries", "%d: must be between 0 and %d", f.Retries, maxRetries)
	case len(f.RetryDelays) == 0 && f.Retries > 0:
		return invalid("RetryDelays", "[]: must not be empty if Retries is %d; use nil for the default of 1 and 2 minutes", f.Retries)
	case f.MaxEventAge < minEventAge || f.MaxEventAge > DefaultMaxEventAge:
		return invalid("MaxEventAge", "%v: must be between %v and %v; for faster expiry, raise Options.Speed", f.MaxEventAge, minEventAge, DefaultMaxEventAge)
	}
	for _, delay := range f.RetryDelays {
		if delay < 0 {
			return invalid("RetryDelays", "entry %v: must not be negative", delay)
		}
	}
	if info, err := os.Stat(f.Root); f.Root != "" && (err != nil || !info.IsDir()) {
		return invalid("Root", "%q: must be a directory", f.Root)
	}
	return cmp.Or(validateEnv(f.Env), checkBootstrap(f.Bootstrap))
}

// retryDelay returns the delay after the given number of failed attempts, before Options.Speed
// is applied.
func (f Function) retryDelay(attempts int) time.Duration {
	return f.RetryDelays[min(attempts, len(f.RetryDelays))-1]
}

var keyPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]+$`)

// logStreamVariable holds the log stream name, which is unique to an environment.
const logStreamVariable = "AWS_LAMBDA_LOG_STREAM_NAME"

func validateEnv(env map[string]string) error {
	for key, value := range env {
		switch {
		case lambdalimit.IsReserved(key): // but not the credentials, because a function may need different ones for its endpoint
			return fmt.Errorf("environment variable %s: the name is reserved by Lambda", key)
		case !keyPattern.MatchString(key):
			return fmt.Errorf("environment variable %q: the name must start with a letter and have at least two letters, digits or underscores", key)
		case slices.Contains([]byte(value), 0):
			return fmt.Errorf("environment variable %s: the value must not contain a NUL byte", key)
		}
	}
	return nil
}

// environ returns the environment variables of a function's process. The process inherits no
// variables from its parent.
func (f Function) environ(id, region, logStream, runtimeAPI string) ([]string, error) {
	custom := f.Env
	if f.EnvFor != nil {
		custom = make(map[string]string)
		maps.Copy(custom, f.Env)
		maps.Copy(custom, f.EnvFor(id))
		if err := validateEnv(custom); err != nil {
			return nil, fmt.Errorf("EnvFor %q: %w", id, err)
		}
	}

	vars := map[string]string{
		"AWS_ACCESS_KEY_ID":               "local",
		"AWS_SECRET_ACCESS_KEY":           "local",
		"AWS_SESSION_TOKEN":               "local",
		"PATH":                            "/usr/local/bin:/usr/bin:/bin:/opt/bin",
		"LANG":                            "en_US.UTF-8",
		"TZ":                              ":UTC",
		"PWD":                             f.Root,
		"_HANDLER":                        f.Handler,
		"AWS_REGION":                      region,
		"AWS_DEFAULT_REGION":              region,
		"AWS_LAMBDA_FUNCTION_NAME":        f.Name,
		"AWS_LAMBDA_FUNCTION_VERSION":     "$LATEST",
		"AWS_LAMBDA_FUNCTION_MEMORY_SIZE": strconv.Itoa(f.MemoryMB),
		"AWS_LAMBDA_INITIALIZATION_TYPE":  "on-demand",
		"AWS_LAMBDA_LOG_GROUP_NAME":       "/aws/lambda/" + f.Name,
		logStreamVariable:                 logStream,
		"AWS_LAMBDA_RUNTIME_API":          runtimeAPI,
		"LAMBDA_TASK_ROOT":                f.Root,
		"LAMBDA_RUNTIME_DIR":              f.Root,
		firstrun.Variable:                 firstrun.Distant, // a local job needs no operator to state its start
	}

	if f.MaxConcurrency > 1 {
		vars["AWS_LAMBDA_MAX_CONCURRENCY"] = strconv.Itoa(f.MaxConcurrency)
		vars["AWS_LAMBDA_INITIALIZATION_TYPE"] = "lambda-managed-instances"
		vars["AWS_LAMBDA_LOG_FORMAT"] = "JSON"
	}
	if custom["AWS_ACCESS_KEY_ID"] != "" {
		delete(vars, "AWS_SESSION_TOKEN") // the dummy token is valid only with the dummy key
	}

	maps.Copy(vars, custom)
	if f.PauseFile != "" {
		vars[clock.PauseFile] = f.PauseFile
	}

	list := make([]string, 0, len(vars))
	for key, value := range vars {
		list = append(list, key+"="+value)
	}
	slices.Sort(list)
	return list, nil
}

// checkBootstrap checks that the file exists, is executable and was built for this platform.
func checkBootstrap(path string) error {
	if path == "" {
		return errors.New("bootstrap path: must not be empty")
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("bootstrap %q: file does not exist; build it with `go build -o %s`", path, path)
	case err != nil:
		return fmt.Errorf("bootstrap: %w", err)
	case info.IsDir():
		return fmt.Errorf("bootstrap %q: must be an executable file, not a directory", path)
	case !info.Mode().IsRegular():
		return fmt.Errorf("bootstrap %q: must be a regular file, but has mode %v", path, info.Mode().Type())
	case info.Mode().Perm()&0o111 == 0:
		return fmt.Errorf("bootstrap %q: not executable (mode %v); run `chmod +x %s`", path, info.Mode().Perm(), path)
	}
	architecture, err := bootstrap.Architecture(path)
	isScript := err == nil && architecture == ""
	mayBeNative := err != nil && runtime.GOOS != "linux" // only Linux executables are recognized
	switch {
	case isScript || mayBeNative: // any problem is reported when the process starts
		return nil
	case err != nil:
		return fmt.Errorf("bootstrap: %w; %s", err, buildHint())
	case runtime.GOOS != "linux" || architecture != runtime.GOARCH:
		return fmt.Errorf("bootstrap %q: built for linux/%s, but the local platform is %s/%s; %s", path, architecture, runtime.GOOS, runtime.GOARCH, buildHint())
	}
	return nil
}

func buildHint() string {
	return fmt.Sprintf("build it with GOOS=%s GOARCH=%s", runtime.GOOS, runtime.GOARCH)
}

// explainStart adds a remedy to a start error. The files may have changed since Create checked
// them.
func explainStart(f Function, err error) error {
	isGone := func(path string) bool {
		_, err := os.Stat(path)
		return errors.Is(err, fs.ErrNotExist)
	}
	switch {
	case isGone(f.Root) && !isGone(f.Bootstrap): // the OS error misleadingly names the executable
		return fmt.Errorf("the function's directory %s no longer exists: restore it, or restart with the new path", f.Root)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%w: built for another platform; %s", err, buildHint())
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: the executable or its interpreter does not exist; rebuild it", err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: run `chmod +x %s`", err, f.Bootstrap)
	default:
		return err
	}
}
