package simulation

import (
	"context"
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"testing/iotest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/mattn/go-shellwords"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
)

// Operator is the name of the user who runs the commands.
const Operator = "ana"

// commandTimeout interrupts a command that waits for a long job that never completes.
const commandTimeout = 3 * time.Hour

// Terminal is the environment of a command.
type Terminal struct {
	AWS         aws.Config
	In          io.Reader
	Out, Err    io.Writer
	Interactive bool
	Width       int
}

// Output is the result of a command.
type Output struct {
	Code           int
	Stdout, Stderr string
}

// String returns the prompts, warnings and errors, and then the standard output.
func (o Output) String() string { return o.Stderr + o.Stdout }

var usageError = regexp.MustCompile("--help`|unknown command|missing job name|cannot be used together|(?m:^Usage:)")

// IsUsageError reports whether the command line could not be parsed. Other errors have the same exit code.
func (o Output) IsUsageError() bool { return o.Code == 2 && usageError.MatchString(o.Stderr) }

// Solotick runs a command through [Options.CLI]. Time passes while the command waits. A usage error fails the
// test; to expect one, use [Installation.Want].
func (s *Installation) Solotick(args ...string) Output {
	s.Helper()
	out := s.runCommand(args)
	if out.IsUsageError() {
		s.Errorf("%q: unexpected usage error: %s", args, out)
	}

	return out
}

func (s *Installation) runCommand(args []string) Output {
	s.Helper()
	if s.options.CLI == nil {
		s.Fatal("Options.CLI is not set: set it, or use Client instead")
	}
	s.markActive()
	ctx, cancel := context.WithTimeout(s.ctx, commandTimeout)
	defer cancel()
	var stdout, stderr strings.Builder
	code := s.options.CLI(ctx, args, Terminal{
		AWS: s.Account.Config(), Out: &stdout, Err: &stderr, Width: s.Width,
		In: iotest.OneByteReader(strings.NewReader(s.Answers)), Interactive: s.Answers != "",
	})
	out := Output{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
	if strings.ContainsAny(out.String(), "\x1b\x07\u009b") {
		s.Errorf("%q: a control character reaches the terminal: %q", args, out)
	}
	s.Note("$ solotick %s  [exit %d]\n%s", shell.Line(args...), code, out)
	return out
}

// Shell runs a command line as solotick prints it. The first word, "solotick", is optional.
func (s *Installation) Shell(line string) Output {
	s.Helper()
	return s.Solotick(s.arguments(line)...)
}

// arguments returns what an operator types for a printed command, which includes a reason for its placeholder.
func (s *Installation) arguments(line string) []string {
	s.Helper()
	line = strings.Replace(line, "--reason ...", "--reason checked", 1)
	return s.Words(strings.TrimPrefix(line, "solotick "))
}

// Want is like [Installation.Shell], and fails the test unless the command has the exit code and prints
// each of the texts.
func (s *Installation) Want(code int, line string, texts ...string) Output {
	s.Helper()
	out := s.runCommand(s.arguments(line))
	if out.Code != code {
		s.Errorf("%s: exit code %d, want %d:\n%s", line, out.Code, code, out)
	}
	for _, text := range texts {
		if !strings.Contains(out.String(), text) {
			s.Errorf("%s: %q not found in:\n%s", line, text, out)
		}
	}
	return out
}

// JSON runs a command with --json, and decodes its output.
func (s *Installation) JSON(into any, args ...string) Output {
	s.Helper()
	out := s.Solotick(append([]string{"--json"}, args...)...)
	if err := json.Unmarshal([]byte(out.Stdout), into); err != nil {
		s.Fatalf("%q: %v in:\n%s", args, err, out)
	}
	return out
}

// Words splits a command line as a shell does, but expands nothing. It fails the test if the line has
// an unclosed quote or an unquoted operator, such as ">".
func (s *Installation) Words(line string) []string {
	s.Helper()
	parser := shellwords.NewParser()
	words, err := parser.Parse(line)
	if err != nil || parser.Position >= 0 {
		s.Errorf("invalid command line %q: must close its quotes and quote its operators", line)
	}
	return words
}

// Client returns the client that the commands use, and the named jobs or all jobs.
func (s *Installation) Client(names ...string) (*operator.Client, []catalog.Job) {
	s.Helper()
	client, err := operator.OpenStack(s.ctx, connect.Access{Resolved: new(s.Account.Config())}, installation.Name, Operator)
	s.Must(err)

	var jobs []catalog.Job
	if s.options.Stack {
		jobs, err = client.Jobs(names...)
	} else {
		jobs, err = client.Discover(s.ctx, names...)
	}
	s.Must(err)
	return client, jobs
}

// Job returns the first job with a name, as the commands see it. The name of its lock is Spec.Name.
func (s *Installation) Job(name string) catalog.Job {
	s.Helper()
	_, jobs := s.Client(name)
	return jobs[0]
}
