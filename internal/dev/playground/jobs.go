package playground

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

const (
	stack = "local"
	bus   = "solotick"
)

// jobs are the jobs of the repository with their functions. A value does not change; a change
// of the repository replaces it.
type jobs struct {
	current []*deployedJob
	// byName and jobOf, the names of jobs by those of their functions, also have removed
	// jobs: the last run of one may be in progress.
	byName map[string]*deployedJob
	jobOf  map[string]string
}

// deployedJob is a job with its two functions of the local Lambda. Their names may differ from
// the job's, because a job may have a name that no function can have.
type deployedJob struct {
	project.Function
	function string // that its schedule invokes
	dates    *dateRunner
	removed  bool
}

// tickInput is what the job's function is given for a tick.
func (j *deployedJob) tickInput(tick events.Tick, now time.Time) ([]byte, error) {
	input, err := events.Encode(tick, now)
	if err != nil {
		return nil, err
	}
	return j.Input(input)
}

func newJobs(functions []project.Function) *jobs { return new(jobs).replaceBy(functions) }

func (p *Playground) jobs() *jobs { return p.current.Load() }

// job returns a job, which may be removed, or nil.
func (p *Playground) job(name string) *deployedJob { return p.jobs().byName[name] }

// replaceBy returns the jobs of these functions. A known job keeps the names of its functions.
func (js *jobs) replaceBy(functions []project.Function) *jobs {
	next := &jobs{byName: map[string]*deployedJob{}, jobOf: map[string]string{}}
	maps.Copy(next.jobOf, js.jobOf)
	for name, j := range js.byName {
		former := *j
		former.removed = true
		next.byName[name] = &former
	}
	for _, f := range functions {
		j := &deployedJob{Function: f}
		if former := next.byName[f.Spec.Name]; former != nil {
			j.function, j.dates = former.function, former.dates
		} else {
			j.function = next.addFunction(f.Spec.Name, functionName(f.Spec.Name))
		}
		next.byName[f.Spec.Name] = j
		next.current = append(next.current, j)
	}
	for _, j := range next.current { // when each has its own name
		if j.dates == nil {
			j.dates = &dateRunner{function: next.addFunction(j.Spec.Name, forDates(j.function[:min(len(j.function), 58)]))}
		}
	}
	return next
}

// addFunction adds a function of a job, and returns its name: that which is wanted, with a
// number if another function has it.
func (js *jobs) addFunction(job, wanted string) string {
	name := wanted
	for i := 2; js.jobOf[name] != ""; i++ {
		name = fmt.Sprintf("%s-%d", wanted[:min(len(wanted), 60)], i)
	}
	js.jobOf[name] = job
	return name
}

// functionName replaces what Lambda does not accept in a name.
func functionName(job string) string {
	name := strings.Map(func(r rune) rune {
		if r < 128 && (r == '-' || r == '_' || '0' <= r && r <= '9' || 'a' <= r|0x20 && r|0x20 <= 'z') {
			return r
		}
		return '-'
	}, job)
	return name[:min(len(name), 64)]
}

// deploy passes a job's two functions to apply, which creates or updates them.
func (p *Playground) deploy(j *deployedJob, apply func(lambda.Function) error) error {
	own := p.lambdaFunction(j)
	dates, err := p.dateFunction(own, j)
	if err != nil {
		return err
	}
	if p.debugFolder != "" {
		own.Standstill, dates.Standstill = filepath.Join(p.debugFolder, own.Name), filepath.Join(p.debugFolder, dates.Name)
	}
	if err := apply(own); err != nil { // else the other one has the same error
		return err
	}
	return apply(dates)
}

// lambdaFunction is the function that a job's schedule invokes.
func (p *Playground) lambdaFunction(j *deployedJob) lambda.Function {
	env := p.functionEnvironment()
	delete(env, "AWS_REGION") // Lambda sets both
	delete(env, "AWS_DEFAULT_REGION")
	maps.Copy(env, j.Env)
	f := lambda.Function{
		Name: j.function, Bootstrap: j.Bootstrap, Env: env, MemoryMB: j.Spec.MemoryMB, Timeout: j.Spec.Timeout,
		MaxEnvironments: 4, Retries: j.Spec.Retries, RetryDelays: p.options.RetryDelays, MaxEventAge: j.Spec.MaxAge, AwaitDebugger: p.options.AwaitDebugger,
		// Every AWS SDK sends this along, so that the endpoint can assign the requests of any
		// client to a process.
		EnvFor: func(id string) map[string]string {
			return map[string]string{"AWS_SDK_UA_APP_ID": endpoint.CallerOf(p.logStream(id))}
		},
	}
	if j.Runtime != nil {
		wrap(&f, j.Function)
	}
	return f
}

const logLevel = "AWS_LAMBDA_LOG_LEVEL"

// wrap starts a function in another language by solotick's wrapper, with the variables that
// it has when deployed.
func wrap(f *lambda.Function, own project.Function) {
	r := own.Runtime
	f.Args, f.Root, f.Handler = append([]string{project.WrapperCommand}, r.Command...), r.Folder, r.Handler
	f.Env[describe.Spec] = describe.WriteSpec(schedule.WithInterval(own.Spec))
	f.Env["PATH"] = filepath.Dir(r.Command[0]) + ":/usr/local/bin:/usr/bin:/bin:/opt/bin" // Lambda's begins with the language, too
	for variable, dirs := range r.Paths {
		f.Env[variable] = strings.TrimPrefix(f.Env[variable]+":"+strings.Join(dirs, ":"), ":")
	}
	if r.Adopted != nil {
		maps.Copy(f.Env, r.Adopted.Env)
	}
	if r.Fence != "" {
		f.Env["SOLOTICK_FENCE"] = r.Fence
	}
	if own.Env[logLevel] == "" {
		f.Env[logLevel] = "INFO" // Lambda's default: with DEBUG, Python's SDK logs each of its steps
	}
}

// functionEnvironment are the variables of every function. They lead each AWS client to this
// address, without the user's credentials, and ask for every log line.
func (p *Playground) functionEnvironment() map[string]string {
	env := project.NoAccount()
	maps.Copy(env, map[string]string{
		"AWS_ENDPOINT_URL": p.URL, "AWS_ENDPOINT_URL_DYNAMODB": p.URL, "DYNAMODB_ENDPOINT": p.URL,
		"SOLOTICK_LOCK_TABLE": p.Locks, "SOLOTICK_LOCK_TTL_ATTRIBUTE": ttlAttribute, "SOLOTICK_EVENT_BUS": bus,
		"AWS_LAMBDA_LOG_FORMAT": "JSON", logLevel: "DEBUG", "AWS_REGION": p.region(), "AWS_DEFAULT_REGION": p.region(),
	})
	if profile := p.options.Profile; profile != nil {
		env["AWS_ACCESS_KEY_ID"] = profile.Key
	}
	return env
}

func (p *Playground) region() string {
	if p.options.Profile != nil {
		return p.options.Profile.Config.Region
	}
	return endpoint.Region
}

// logStream is that of a process, or "".
func (p *Playground) logStream(id string) string {
	env, _ := p.environment(id)
	return env.LogStream
}

// Sender is the process that has sent a request; "": it is none of a job, or gone.
func (p *Playground) Sender(c endpoint.Call) string {
	env, _ := p.findProcess(func(env lambda.Environment) bool { return endpoint.CallerOf(env.LogStream) == c.Caller })
	return env.ID
}

// environment finds a process by its id.
func (p *Playground) environment(id string) (lambda.Environment, error) {
	env, found := p.findProcess(func(env lambda.Environment) bool { return env.ID == id })
	if !found {
		return env, fmt.Errorf("there is no process %q: it may have ended meanwhile", id)
	}
	return env, nil
}

func (p *Playground) findProcess(is func(lambda.Environment) bool) (env lambda.Environment, found bool) {
	for _, function := range slices.Sorted(maps.Keys(p.jobs().jobOf)) {
		all := p.Lambda.Environments(function)
		if i := slices.IndexFunc(all, is); i >= 0 {
			return all[i], true
		}
	}
	return env, false
}

// manifest is what the stack's parameters say.
func (p *Playground) manifest() manifest.Manifest {
	m := manifest.Manifest{Table: manifest.Table{Name: p.Locks, PartitionKey: partitionKey, SortKey: sortKey, TTLAttribute: ttlAttribute}, Bus: bus}
	for _, j := range p.jobs().current {
		spec := j.Spec
		name := j.function
		if p.options.Speed > 1 || p.options.unscheduled(j.Function) != "" { // it is due at other times, or never
			spec.Schedule, name = "", ""
		}
		language, event := "", any(nil)
		if j.Runtime != nil {
			language = j.Runtime.Language
			if j.Runtime.Event != nil {
				event = j.Runtime.Event
			}
		}
		queue := p.URL + "/000000000000/" + j.function
		m.Jobs = append(m.Jobs, manifest.Job{
			Spec: schedule.WithInterval(spec), Function: j.commandTarget(), Schedule: name, Logs: "/aws/lambda/" + j.function, Language: language, Event: event,
			Failed: queue + "-failed", Undelivered: queue + "-undelivered",
		})
	}
	return m
}

// Deliver sends a tick as EventBridge Scheduler does, in so many copies at once, and returns
// Lambda's ids of the requests.
func (p *Playground) Deliver(job string, due time.Time, copies int) ([]string, error) {
	return p.deliver(job, events.Tick{Time: due, Source: events.KindSchedule, ID: fmt.Sprintf("playground-%d", time.Now().UnixMilli()), Attempt: 1}, copies)
}

// deliverNow sends a tick that is due now and was requested by somebody, so it says nothing
// about when the schedule is due.
func (p *Playground) deliverNow(job string, copies int) error {
	_, err := p.deliver(job, events.Tick{Time: time.Now(), Source: events.KindManual}, copies)
	return err
}

func (p *Playground) deliver(job string, tick events.Tick, copies int) ([]string, error) {
	tick.Time = tick.Time.UTC().Truncate(time.Millisecond)
	j := p.job(job)
	payload, err := j.tickInput(tick, time.Now())
	if err != nil {
		return nil, err
	}
	return p.Lambda.InvokeAsync(j.function, payload, copies)
}

// Invoke runs a job's function with an input, with the command of Options.With beside it, and
// returns its answer.
func (p *Playground) Invoke(ctx context.Context, job string, input []byte) (result lambda.Result, err error) {
	p.besideWith(ctx, func() { result, err = p.Lambda.Invoke(ctx, p.job(job).function, input) })
	return result, err
}

// besideWith does something while the command of Options.With runs.
func (p *Playground) besideWith(ctx context.Context, do func()) {
	working, stop := context.WithCancel(ctx)
	var with sync.WaitGroup
	defer with.Wait()
	defer stop()
	p.startWith(working, &with)
	do()
}
