package shell

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Solotick builds the solotick commands that reports suggest. Its fields select the jobs, so that a
// command also works in another operator's shell. The zero value builds commands without a selection.
type Solotick struct {
	// Prefix is a quoted command line that replaces "solotick". It may already select a stack and a
	// Region, as in "solotick --stack shop".
	Prefix string

	Stack   string
	Table   string // overrides Stack
	Profile string
	Region  string

	// ShortName, if set, turns a lock's name into the job's name.
	ShortName func(lock string) string
}

var (
	stackFlag  = regexp.MustCompile(` --stack[ =]\S+`)
	regionFlag = regexp.MustCompile(` --region[ =]`)
)

// Command returns a command line. The arguments are the verb, the job and the flags. The job is
// empty or absent in a command for all jobs. If the flags include --table, the command selects no
// stack, because the two exclude each other.
func (s Solotick) Command(args ...string) string {
	flags := args[min(len(args), 2):]
	prefix := cmp.Or(s.Prefix, "solotick")
	if slices.Contains(flags, "--table") {
		prefix = stackFlag.ReplaceAllString(prefix, "")
		s.Stack, s.Table = "", ""
	}
	if regionFlag.MatchString(prefix) {
		s.Region = ""
	}
	return prefix + " " + Line(slices.Concat(s.selection(), s.arguments(args))...)
}

// selection returns the global flags.
func (s Solotick) selection() (words []string) {
	add := func(flag, value string) {
		if value != "" {
			words = append(words, flag, value)
		}
	}
	add("--table", s.Table)
	if s.Table == "" {
		add("--stack", s.Stack)
	}
	add("--profile", s.Profile)
	add("--region", s.Region)
	return words
}

// arguments puts the job's name where the command line accepts it.
func (s Solotick) arguments(args []string) []string {
	if len(args) < 2 {
		return args
	}
	verb := args[:1]
	job := args[1]
	flags := args[2:]
	if s.ShortName != nil {
		job = s.ShortName(job)
	}
	switch {
	case job == "":
		return slices.Concat(verb, flags)
	case strings.HasPrefix(job, "-"): // the name looks like a flag
		return slices.Concat(verb, flags, []string{"--", job})
	}
	return slices.Concat(verb, []string{job}, flags)
}
