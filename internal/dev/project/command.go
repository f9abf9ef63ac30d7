package project

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mattn/go-shellwords"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Runtime describes how to run a non-Go function.
type Runtime struct {
	Language string   // display name, such as Python
	Command  []string // runtime client path and arguments
	Handler  string
	Dir      string // code directory
	Fence    string // value of SOLOTICK_FENCE; empty if writes are not fenced
	// Event holds optional fields to add to each tick event.
	Event map[string]any
	// Adopted is set if the function keeps its own trigger, event and response.
	Adopted *Adopted
	// Paths are the directories that layers add to search path variables such as PYTHONPATH.
	Paths map[string][]string
	Notes []string // differences from the deployed function
}

// Input converts an encoded tick to the event that the function receives.
func (f Function) Input(tick []byte) ([]byte, error) {
	switch {
	case f.Adopted() != nil:
		return f.Adopted().input(tick)
	case f.Runtime == nil:
		return tick, nil
	}
	return manifest.Job{Event: f.Runtime.Event}.Input(tick)
}

// WrapperCommand is the subcommand that makes the [Options.Wrapper] binary act as the wrapper
// of a non-Go function. Its arguments are the words of [Runtime.Command].
const WrapperCommand = "wrapper"

// AWS's runtime interface clients.
const (
	pythonClient = "awslambdaric"
	nodeClient   = "aws-lambda-ric"
)

// builtinNodeClient replaces AWS's Node.js client, which takes minutes to compile and is
// rarely installed.
//
//go:embed node/client.mjs
var builtinNodeClient []byte

// languageOf returns the language and runtime client for an executable or a Lambda runtime
// such as python3.12. An unknown name is returned as the language. The client takes the handler as
// its next argument, and is nil if there is no standard command.
func languageOf(name string) (language string, client []string) {
	switch {
	case strings.HasPrefix(name, "python"):
		return describe.Language(name), []string{"python3", "-m", pythonClient}
	case strings.HasPrefix(name, "node"):
		return describe.Language("nodejs"), []string{nodeClient}
	case strings.HasPrefix(name, nodeClient):
		return describe.Language("nodejs"), nil
	}
	return cmp.Or(describe.Language(name), name), nil
}

// command is a non-Go job. Its command line starts a runtime client and ends with the handler.
type command struct {
	spec     job.Spec
	words    []string       // nil if the runtime client is unknown
	fromFlag bool           // from --command
	fromFile bool           // from --command, with a settings file
	dir      string         // code directory
	code     schema.Wrapped // from the template, if any
	event    map[string]any
	adopted  *Adopted
	notes    []string
	err      error // why the function cannot run
}

// named reports whether name is the name of this job or of its function. A function with
// several schedules has one job per schedule, and the function's name matches them all.
func (c *command) named(name string) bool {
	return c.spec.Name == name || c.adopted != nil && c.adopted.Function == name
}

const wantCommand = "expected NAME=COMMAND or FILE=COMMAND, such as functions/digest/job.json=python3 -m awslambdaric app.handler"

// parseCommand parses a --command value. The part before "=" is either a job name or a
// settings file. A settings file also selects the code directory.
func parseCommand(text string) (c command, err error) {
	target, line, _ := strings.Cut(text, "=")
	if target = strings.TrimSpace(target); target == "" || strings.TrimSpace(line) == "" {
		return c, fmt.Errorf("invalid --command %q: %s", text, wantCommand)
	}
	if c.words, err = shellwords.Parse(line); err != nil || len(c.words) == 0 {
		return c, fmt.Errorf("invalid --command %q: unclosed quote or multiple commands; %s", line, wantCommand)
	}
	c.spec.Name, c.fromFlag = target, true
	if c.fromFile = strings.EqualFold(filepath.Ext(target), ".json"); c.fromFile {
		if c.spec, err = readSpec(target); err != nil {
			return c, fmt.Errorf("--command: %w", err)
		}
		if c.spec.Name == "" {
			return c, fmt.Errorf(`%s has no job name: add a field such as "name": "report"`, target)
		}
	}
	c.dir, err = filepath.Abs(filepath.Dir(target))
	return c, err
}

// readSpec reads a job's settings file.
func readSpec(path string) (spec job.Spec, err error) {
	err = readFile(path, func(text []byte) (err error) {
		if err := json.Unmarshal(text, new(any)); err != nil {
			return fmt.Errorf("invalid JSON: %w", textfile.ExplainJSONError(string(text), err))
		}
		spec, err = describe.DecodeSpec(spec, string(text))
		return err
	})
	return spec, err
}

// readCommands combines --command with the templates' functions. A command's settings override
// the template's settings.
func (in *input) readCommands(o Options) error {
	var errs []error
	all := map[string]command{}
	for _, text := range o.Commands {
		c, err := parseCommand(text)
		if _, twice := all[c.spec.Name]; twice && err == nil {
			err = fmt.Errorf("--command defines job %s twice: remove or rename one", c.spec.Name)
		}
		if _, inTemplate := in.schema.Jobs[c.spec.Name]; err == nil && in.spec != "" && !c.fromFile && !inTemplate {
			name := c.spec.Name
			c.spec, err = describe.ReadSpec(c.spec, in.spec)
			c.spec.Name, in.commandUsesSpec = name, true
		}
		errs = append(errs, err)
		all[c.spec.Name] = c
	}
	inGo := o.PrebuiltDir != "" || checkInModule() == nil
	for _, name := range slices.Sorted(maps.Keys(in.schema.Jobs)) {
		j := in.schema.Jobs[name]
		c, fromFlag := all[name]
		switch a := j.Adoption; {
		case fromFlag:
		case j.Wrapped == nil:
			continue
		case a != nil && !a.Installed && (inGo && !a.Source || usesLibrary(goSource(j))): // the function may be a Go package
			if runtime := j.Wrapped.Runtime; runtime != "" && !mayBeGo(runtime) || runtime == "" && a.Variables[describe.Spec] == "" {
				in.schema.Skipped = append(in.schema.Skipped, name+" has no source directory: "+in.commandHint(o, name, *j.Wrapped, true))
			}
			if mayBeGo(j.Wrapped.Runtime) {
				in.goFunctions = append(in.goFunctions, newGoFunction(name, j))
			}
			delete(in.schema.Jobs, name)
			continue
		default:
			c = deployedCommand(name, j)
		}
		c.spec.Schedule, c.spec.TimeZone = cmp.Or(c.spec.Schedule, j.Schedule), cmp.Or(c.spec.TimeZone, j.TimeZone)
		c.spec.Timeout, c.spec.MemoryMB = cmp.Or(c.spec.Timeout, j.Timeout), cmp.Or(c.spec.MemoryMB, j.MemoryMB)
		if j.Wrapped != nil {
			c.code, c.event = *j.Wrapped, j.Event
		}
		for _, note := range j.Notes {
			c.notes = append(c.notes, name+": "+note)
		}
		all[name] = c
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		in.commands = append(in.commands, in.applyTriggers(all[name], o)...)
	}
	return errors.Join(errs...)
}

// deployedCommand returns the command that Lambda would run for a template's function.
func deployedCommand(name string, j schema.Job) command {
	c := command{spec: j.Spec, dir: j.Wrapped.Code, err: j.Wrapped.Err}
	c.spec.Name = name
	if j.Wrapped.Built {
		c.notes = []string{name + ": using the output of `sam build`: rebuild after you change the source"}
	}
	if _, client := languageOf(j.Wrapped.Runtime); client != nil && j.Wrapped.Handler != "" {
		c.words = append(slices.Clone(client), j.Wrapped.Handler)
	}
	return c
}

// commands returns a program for each command that matches the package patterns. A command
// that cannot run gets a note with the reason.
func (l *loader) commands(ctx context.Context) (all []program) {
	for _, c := range l.input.commands {
		if len(l.Packages) > 0 && !slices.ContainsFunc(l.Packages, func(pattern string) bool { return matchesDir(pattern, c.dir) }) {
			continue
		}
		p := program{name: c.spec.Name, dir: c.dir, built: l.Wrapper, files: snapshot{}}
		p.files.addFunction(c)
		p.selected = c.named(l.Only)
		if l.Only == "" || p.selected { // check only the runtimes that will be used
			var err error
			if p.runtime, err = l.findRuntime(ctx, c); err != nil {
				p.note = fmt.Sprintf("%s is skipped: %v", c.spec.Name, err)
				_, p.needsSetup = errors.AsType[setupError](err)
			}
		}
		if p.note == "" {
			p.description = &describe.Program{Version: describe.Version, Job: c.spec}
		}
		all = append(all, p)
	}
	return all
}

// matchesDir reports whether a package pattern matches a directory.
func matchesDir(pattern, dir string) bool {
	root, below := strings.CutSuffix(pattern, "...")
	root, err := filepath.Abs(root)
	return err == nil && (root == dir || below && strings.HasPrefix(dir, strings.TrimSuffix(root, "/")+"/"))
}

// wantsPackages reports whether Go packages must also be searched. It removes directories that
// have a command but no Go files from the package list.
func (l *loader) wantsPackages(commands []program) bool {
	if slices.ContainsFunc(commands, func(p program) bool { return p.selected }) {
		return false
	}
	if len(l.Packages) == 0 {
		here, err := os.Getwd()
		return err == nil && moduleRoot(here) != "" || l.otherModules() != nil
	}
	l.goPackages = slices.DeleteFunc(slices.Clone(l.Packages), func(pattern string) bool {
		return slices.ContainsFunc(commands, func(p program) bool {
			programs, _ := filepath.Glob(filepath.Join(p.dir, "*.go")) // a directory name that is an invalid pattern matches nothing
			return !strings.HasSuffix(pattern, "...") && matchesDir(pattern, p.dir) && programs == nil
		})
	})
	return len(l.goPackages) > 0
}

// findRuntime locates a command's runtime. The error says what to install.
func (l *loader) findRuntime(ctx context.Context, c command) (*Runtime, error) {
	codeErr := l.findCode(&c)
	if err := errors.Join(c.err, codeErr); err != nil {
		if c.adopted != nil { // also report input errors and missing values, to save the user a second attempt
			err = errors.Join(err, c.adopted.Trigger.InputErr)
			if codeErr == nil || c.needsBuild() { // other errors from findCode already suggest the missing flags
				err = withNotes(err, c.adopted.missing)
			}
		}
		return nil, err
	}
	name, handler, search := c.words[0], c.words[len(c.words)-1], c.dir
	if c.code.Inline != "" && !c.fromFlag { // inline code is stored in the cache, but .venv is in the project
		search, _ = os.Getwd()
	}
	isNode := name == nodeClient
	program, err := findProgram(name, search)
	if err != nil && isNode {
		name = "node"
		if program, err = findProgram(name, search); err == nil {
			client, err := l.cacheFile("client.mjs", builtinNodeClient)
			if err != nil {
				return nil, err
			}
			c.words = slices.Insert(slices.Clone(c.words), 1, client)
			if c.code.Runtime != "" { // the handling of callbacks depends on the version
				c.words = append(c.words, c.code.Runtime)
			}
		}
	}
	if err != nil {
		return nil, executableError(name)
	}
	words := withInterpreter(program, search)
	if slices.Contains(c.words, pythonClient) && !l.hasPythonClient(ctx, words) {
		return nil, setupError(fmt.Sprintf("%s has no module %s: pip install %[2]s boto3", name, pythonClient))
	}
	language, _ := languageOf(filepath.Base(name))
	paths, notes := c.layerPaths()
	r := &Runtime{
		Language: language, Command: append(words, c.words[1:]...), Handler: handler, Dir: c.dir, Fence: c.code.Fence,
		Event: c.event, Adopted: c.adopted, Paths: paths, Notes: slices.Concat(c.notes, notes),
	}
	if isNode && l.input.env["NODE_PATH"]+l.input.env["NODE_OPTIONS"] == "" { // either variable can supply packages
		if err := checkNodePackages(r); err != nil {
			return nil, err
		}
	}
	return r, l.addClients(r)
}

// hasPythonClient reports whether an interpreter has the runtime client. It caches positive
// results.
func (l *loader) hasPythonClient(ctx context.Context, python []string) bool {
	key := strings.Join(python, " ")
	if l.pythons[key] {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if exec.CommandContext(ctx, python[0], slices.Concat(python[1:], []string{"-c", "import " + pythonClient})...).Run() != nil {
		return false
	}
	if l.pythons == nil {
		l.pythons = map[string]bool{}
	}
	l.pythons[key] = true
	return true
}

// findProgram resolves an executable as a path relative to dir, in the project's installed
// tools, or on the PATH.
func findProgram(name, dir string) (string, error) {
	if strings.Contains(name, "/") {
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		return exec.LookPath(name)
	}
	for at, before := dir, ""; at != before; at, before = filepath.Dir(at), at {
		for _, installed := range []string{"node_modules/.bin", ".venv/bin"} {
			if path, err := exec.LookPath(filepath.Join(at, installed, name)); err == nil {
				return path, nil
			}
		}
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// withInterpreter returns the command line that runs program. For a script that starts with
// "#!/usr/bin/env NAME", it prepends the path of NAME. The function might not find that
// interpreter itself, because its PATH differs from the user's.
func withInterpreter(program, dir string) []string {
	file, err := os.Open(program)
	if err != nil {
		return []string{program}
	}
	defer file.Close()
	begin := make([]byte, 128)
	n, _ := file.Read(begin) // an empty file fails later, at startup
	first, _, _ := bytes.Cut(begin[:n], []byte("\n"))
	if name, is := bytes.CutPrefix(first, []byte("#!/usr/bin/env ")); is {
		if interpreter, err := findProgram(string(bytes.TrimSpace(name)), dir); err == nil {
			return []string{interpreter, program}
		}
	}
	return []string{program}
}
