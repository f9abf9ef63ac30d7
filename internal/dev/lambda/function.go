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

	"github.com/solotick/solotick/internal/bootstrap"
	"github.com/solotick/solotick/internal/deployed/clock"
)

// Lambda's defaults and bounds.
const (
	DefaultTimeout         = 3 * time.Second
	DefaultMemoryMB        = 128
	DefaultMaxEnvironments = 10
	DefaultMaxEventAge     = 6 * time.Hour

	maxTimeout      = 15 * time.Minute
	maxMemoryMB     = 10240
	maxRetries      = 2
	minEventAge     = time.Minute
	maxEnvironments = 1000
	maxConcurrency  = 1600
	maxEnvBytes     = 4096
)

// Function describes a function to run. The zero value of every field but Name
// and Bootstrap is usable.
type Function struct {
	// Name has 1 to 64 letters, digits, hyphens or underscores.
	Name string
	// Bootstrap is the path of the executable, and Args are what it is started with: none
	// for a program that is the function itself.
	Bootstrap string
	Args      []string
	// Root is the folder with the function's files, its task root and working directory;
	// "": that of the Bootstrap.
	Root string
	// Handler is what a runtime client calls in those files; "": "bootstrap".
	Handler string
	// Env is what the function finds in its environment besides Lambda's own
	// variables. Those are reserved and refused, the credentials excepted.
	Env map[string]string
	// EnvFor, where it is set, adds variables for one environment, such as an
	// endpoint of its own that can be cut off. It is called once per process,
	// from several goroutines, with the environment's id, and must not block;
	// what Create would refuse fails the invocation.
	EnvFor func(environment string) map[string]string
	// Timeout is what an invocation may take before its process is killed;
	// 0 means 3 s, at most 15 minutes. Init does not count.
	Timeout time.Duration
	// IgnoreTimeout only announces the deadline and does not kill at it, so
	// that a process frozen by hand can outlive it.
	IgnoreTimeout bool
	// LeaveRunning answers an invocation at its Timeout and leaves its process as it is, which
	// Lambda may do too. The handler works on; its answer is refused, and the process gets
	// another invocation when it asks for one.
	LeaveRunning bool
	// MaxConcurrency is how many invocations a process is given at once. Above 1 the function
	// runs as on Lambda's managed instances; see the package comment. 0 means 1.
	MaxConcurrency int
	// MemoryMB is told to the function and not enforced; 0 means 128.
	MemoryMB int
	// MaxEnvironments bounds the environments at one time;
	// 0 means 10.
	MaxEnvironments int
	// Retries is how often a failed asynchronous event is tried again, 0 to 2.
	// Unlike in Lambda 0 means none.
	Retries int
	// RetryDelays are the waits before the retries; nil means 1 and 2 minutes,
	// and the last is repeated where they are too few. See Options.Speed.
	RetryDelays []time.Duration
	// Standstill is a file of this function's own. With it the function's time stands still
	// while a debugger holds one of its processes: its timeouts wait, and by the file its
	// processes know, as package clock has it. "": a debugger changes nothing.
	Standstill string
	// AwaitDebugger keeps the first invocation of each process back until a debugger is
	// attached to it and lets it run. It wants a Standstill.
	AwaitDebugger bool
	// MaxEventAge is how long an asynchronous event may wait, 1 minute to 6
	// hours; 0 means 6 hours. See Options.Speed.
	MaxEventAge time.Duration
}

// function is a Function in operation. Service.mu guards what follows the
// Function.
type function struct {
	Function
	arn          string
	environments []*environment
	numbered     int
	deadLetters  []DeadLetter
	updated      time.Time // environments from before have the former program and numbers
	deleted      bool
	standstill   clock.Pauses
}

// now is the time without the function's standstills. Its deadlines are of this time.
func (fn *function) now() time.Time {
	now := time.Now()
	return now.Add(-fn.standstill.Total(now))
}

var namePattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// prepare checks a Function and returns a copy that shares nothing with it, with its defaults.
func (f Function) prepare() (Function, error) {
	if err := supported(); err != nil {
		return f, fmt.Errorf("lambda: function %q: %w", f.Name, err)
	}
	f.Env, f.Args, f.RetryDelays = maps.Clone(f.Env), slices.Clone(f.Args), slices.Clone(f.RetryDelays)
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
		return f, fmt.Errorf("lambda: function %q: %w: %w", f.Name, ErrInvalid, err)
	}
	bootstrap, err := filepath.Abs(f.Bootstrap)
	root, wrong := filepath.Abs(cmp.Or(f.Root, filepath.Dir(bootstrap)))
	if err := errors.Join(err, wrong); err != nil { // there is no current folder
		return f, fmt.Errorf("lambda: function %q: %w", f.Name, err)
	}
	f.Bootstrap, f.Root = bootstrap, root
	return f, nil
}

// validate checks a Function with its defaults filled in.
func (f Function) validate() error {
	refuse := func(field, format string, args ...any) error { return fmt.Errorf(field+" "+format, args...) }
	switch {
	case !namePattern.MatchString(f.Name):
		return refuse("Name", "must have 1 to 64 letters, digits, hyphens or underscores")
	case f.Timeout < 0 || f.Timeout > maxTimeout:
		return refuse("Timeout", "is %v, expected more than 0 and at most %v; set IgnoreTimeout to run longer", f.Timeout, maxTimeout)
	case f.MemoryMB < DefaultMemoryMB || f.MemoryMB > maxMemoryMB:
		return refuse("MemoryMB", "is %d, expected %d to %d; leave it 0 for %d", f.MemoryMB, DefaultMemoryMB, maxMemoryMB, DefaultMemoryMB)
	case f.MaxEnvironments < 0 || f.MaxEnvironments > maxEnvironments:
		return refuse("MaxEnvironments", "is %d, expected 1 to %d; leave it 0 for %d", f.MaxEnvironments, maxEnvironments, DefaultMaxEnvironments)
	case f.MaxConcurrency < 0 || f.MaxConcurrency > maxConcurrency:
		return refuse("MaxConcurrency", "is %d, expected 1 to %d; leave it 0 for 1", f.MaxConcurrency, maxConcurrency)
	case f.Retries < 0 || f.Retries > maxRetries:
		return refuse("Retries", "is %d, expected 0 to %d", f.Retries, maxRetries)
	case len(f.RetryDelays) == 0 && f.Retries > 0:
		return refuse("RetryDelays", "is empty while Retries is %d; give a delay or leave it nil for 1 and 2 minutes", f.Retries)
	case f.MaxEventAge < minEventAge || f.MaxEventAge > DefaultMaxEventAge:
		return refuse("MaxEventAge", "is %v, expected %v to %v; to see it sooner raise Options.Speed", f.MaxEventAge, minEventAge, DefaultMaxEventAge)
	}
	for _, delay := range f.RetryDelays {
		if delay < 0 {
			return refuse("RetryDelays", "has %v, expected 0 or more", delay)
		}
	}
	if info, err := os.Stat(f.Root); f.Root != "" && (err != nil || !info.IsDir()) {
		return refuse("Root", "%q is no folder, expected the one with the function's files", f.Root)
	}
	return cmp.Or(validateEnv(f.Env), checkBootstrap(f.Bootstrap))
}

// retryDelay is the wait after the given number of failed attempts, unscaled.
func (f Function) retryDelay(attempts int) time.Duration {
	return f.RetryDelays[min(attempts, len(f.RetryDelays))-1]
}

var keyPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]+$`)

// logStreamVariable names an environment's log stream, which no other has.
const logStreamVariable = "AWS_LAMBDA_LOG_STREAM_NAME"

// reserved are the variables that Lambda sets itself. The credentials are
// not here: a function under test may need those of its endpoint.
var reserved = []string{
	"_HANDLER", "_X_AMZN_TRACE_ID", "AWS_DEFAULT_REGION", "AWS_REGION", "AWS_EXECUTION_ENV",
	"AWS_LAMBDA_FUNCTION_NAME", "AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "AWS_LAMBDA_FUNCTION_VERSION",
	"AWS_LAMBDA_INITIALIZATION_TYPE", "AWS_LAMBDA_LOG_GROUP_NAME", "AWS_LAMBDA_LOG_STREAM_NAME", "AWS_LAMBDA_MAX_CONCURRENCY",
	"AWS_LAMBDA_RUNTIME_API", "LAMBDA_TASK_ROOT", "LAMBDA_RUNTIME_DIR",
}

func validateEnv(env map[string]string) error {
	size := 0
	for key, value := range env {
		switch {
		case slices.Contains(reserved, key):
			return fmt.Errorf("environment variable %s is reserved by Lambda, which sets it itself: remove it", key)
		case !keyPattern.MatchString(key):
			return fmt.Errorf("environment variable %q: expected a name of two or more letters, digits and underscores that begins with a letter", key)
		case slices.Contains([]byte(value), 0):
			return fmt.Errorf("environment variable %s has a NUL byte in its value; remove it", key)
		}
		size += len(key) + len(value)
	}
	if size > maxEnvBytes {
		return fmt.Errorf("environment variables have %d bytes, expected at most %d; keep large values elsewhere", size, maxEnvBytes)
	}
	return nil
}

// environ is the whole environment of a process: Lambda's variables and the
// function's own, nothing of the runner's.
func (f Function) environ(id, region, logStream, runtimeAPI string) ([]string, error) {
	own := f.Env
	if f.EnvFor != nil {
		own = make(map[string]string)
		maps.Copy(own, f.Env)
		maps.Copy(own, f.EnvFor(id))
		if err := validateEnv(own); err != nil {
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
	}
	if f.MaxConcurrency > 1 {
		vars["AWS_LAMBDA_MAX_CONCURRENCY"] = strconv.Itoa(f.MaxConcurrency)
		vars["AWS_LAMBDA_INITIALIZATION_TYPE"] = "lambda-managed-instances"
		vars["AWS_LAMBDA_LOG_FORMAT"] = "JSON"
	}
	if own["AWS_ACCESS_KEY_ID"] != "" {
		delete(vars, "AWS_SESSION_TOKEN") // the dummy belongs to the dummy key
	}
	maps.Copy(vars, own)
	if f.Standstill != "" {
		vars[clock.PauseFile] = f.Standstill
	}
	list := make([]string, 0, len(vars))
	for key, value := range vars {
		list = append(list, key+"="+value)
	}
	slices.Sort(list)
	return list, nil
}

// checkBootstrap finds before the first invocation what would make every one
// fail: no file, no permission, built for another machine.
func checkBootstrap(path string) error {
	if path == "" {
		return errors.New("the path of the bootstrap is empty, expected the function's executable")
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("bootstrap %q does not exist, expected an executable; build it with `go build -o %s`", path, path)
	case err != nil:
		return fmt.Errorf("bootstrap: %w", err)
	case info.IsDir():
		return fmt.Errorf("bootstrap %q is a directory, expected the executable in it", path)
	case !info.Mode().IsRegular():
		return fmt.Errorf("bootstrap %q is not a file (%v), expected an executable", path, info.Mode().Type())
	case info.Mode().Perm()&0o111 == 0:
		return fmt.Errorf("bootstrap %q is not executable (mode %v); run `chmod +x %s`", path, info.Mode().Perm(), path)
	}
	architecture, err := bootstrap.Architecture(path)
	switch {
	case err == nil && architecture == "" || err != nil && runtime.GOOS != "linux": // a failing start reports it
		return nil
	case err != nil:
		return fmt.Errorf("bootstrap %w; %s", err, buildHint())
	case runtime.GOOS != "linux" || architecture != runtime.GOARCH:
		return fmt.Errorf("bootstrap %q is built for linux/%s and this machine is %s/%s; %s", path, architecture, runtime.GOOS, runtime.GOARCH, buildHint())
	}
	return nil
}

func buildHint() string {
	return fmt.Sprintf("build it with GOOS=%s GOARCH=%s", runtime.GOOS, runtime.GOARCH)
}

// explainStart adds to the error of a start what to do about it. Create has
// checked the file and the folder, but they may have been replaced since.
func explainStart(f Function, err error) error {
	isGone := func(path string) bool {
		_, err := os.Stat(path)
		return errors.Is(err, fs.ErrNotExist)
	}
	switch {
	case isGone(f.Root) && !isGone(f.Bootstrap): // the system's error names the program all the same
		return fmt.Errorf("the function's folder %s does not exist any more: move it back, or start anew with the folder that has its files now", f.Root)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%w: it is not for this machine; %s", err, buildHint())
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: it, or the interpreter that it names, does not exist; build it again", err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: run `chmod +x %s`", err, f.Bootstrap)
	default:
		return err
	}
}
