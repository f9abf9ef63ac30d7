package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/solotick/solotick/internal/base/duration"
	"github.com/solotick/solotick/internal/toolkit/textfile"
)

// timeFlag defines a time flag. It rejects an empty value, so an unset shell variable cannot
// silently change what the command does.
func timeFlag(flags *pflag.FlagSet, to *string, name, usage string) {
	flags.Func(name, usage, func(text string) error {
		if text == "" {
			return errors.New("must be a time, such as 02:00")
		}
		*to = text
		return nil
	})
}

// durationFlag defines a duration flag. Unlike pflag's, it also accepts 1d and '2 hours'.
func durationFlag(flags *pflag.FlagSet, to *time.Duration, name string, value time.Duration, usage string) {
	*to = value
	flags.Var((*durationValue)(to), name, usage)
}

type durationValue time.Duration

func (l *durationValue) Set(text string) error {
	d, err := duration.Parse(text)
	*l = durationValue(d)
	return err
}

func (l *durationValue) String() string {
	if *l == 0 {
		return "0" // pflag omits this default from the help.
	}
	return time.Duration(*l).String()
}

func (l *durationValue) Type() string { return "duration" }

// explainFlagError adds a remedy to an error from parsing the command line.
func explainFlagError(cmd *cobra.Command, err error) error {
	_, invalidValue := errors.AsType[*pflag.InvalidValueError](err)
	_, missingValue := errors.AsType[*pflag.ValueRequiredError](err)
	if invalidValue || missingValue { // the flag itself was written correctly
		return fmt.Errorf("%w; see `%s --help`", err, cmd.CommandPath())
	}

	if strings.Contains(cmd.Use, "-- COMMAND") && cmd.Flags().NArg() > 0 { // The arguments may be a command to run.
		err = fmt.Errorf("%w; if the flag belongs to your command, put -- before the command: solotick %s", err, cmd.Use)
	}
	return fmt.Errorf("%w; `%s --help` lists the flags, which start with two dashes", err, cmd.CommandPath())
}

// checkExclusiveFlags enforces MarkFlagsMutuallyExclusive with a clearer message than cobra's.
func checkExclusiveFlags(cmd *cobra.Command, _ []string) (err error) {
	flags := cmd.Flags()
	flags.Visit(func(f *pflag.Flag) {
		for _, group := range f.Annotations["cobra_annotation_mutually_exclusive"] {
			for other := range strings.FieldsSeq(group) {
				if other != f.Name && flags.Changed(other) {
					err = fmt.Errorf("--%s and --%s cannot be used together", other, f.Name)
				}
			}
		}
	})
	return err
}

// flagsFile holds a repository's default flags for up and invoke.
const flagsFile = "solotick.flags"

// readFlags applies the defaults in a flags file. Command-line flags take precedence, and
// repeatable flags get the file's values first. Flags that only the other command (up or
// invoke) supports are ignored.
func readFlags(cmd *cobra.Command, path string) error {
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	lists := map[*pflag.Flag][]string{}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := readFlag(cmd, line, lists); err != nil {
			return textfile.Errorf("%s, line %d: %w", path, number, err)
		}
	}
	for flag, values := range lists {
		if err := setBefore(flag, values); err != nil {
			return textfile.Errorf("%s: --%s: %w", path, flag.Name, err)
		}
	}
	return nil
}

// setBefore inserts values from the flags file before a repeatable flag's command-line values. Each
// value can itself be a list, as in "--off a,b".
func setBefore(flag *pflag.Flag, values []string) error {
	list, ok := flag.Value.(pflag.SliceValue)
	if !ok {
		return nil
	}
	explicit := list.GetSlice()
	err := list.Replace(nil)
	for _, value := range values {
		err = errors.Join(err, flag.Value.Set(value))
	}
	return errors.Join(err, list.Replace(append(list.GetSlice(), explicit...)))
}

// quoted matches a fully quoted value, optionally after NAME=. Inner quotes are part of the
// value.
var quoted = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*=)?(?:'([^']*)'|"([^"]*)")$`)

// trailingComment matches a comment after a value. If the rest of the line contains a quote,
// the # may be inside a string and is not treated as a comment.
var trailingComment = regexp.MustCompile(`[ \t]+#[^'"]*$`)

// unquote strips quotes and a trailing comment, because users copy lines from a shell. It does
// not expand variables or backslashes.
func unquote(value string) string {
	return quoted.ReplaceAllString(trailingComment.ReplaceAllString(value, ""), "${1}${2}${3}")
}

func readFlag(cmd *cobra.Command, line string, lists map[*pflag.Flag][]string) error {
	text, ok := strings.CutPrefix(line, "--")
	name, value := text, ""
	end := strings.IndexAny(text, " \t=")
	if end >= 0 {
		name, value = text[:end], unquote(strings.TrimSpace(text[end+1:]))
	}
	if !ok || name == "" {
		return fmt.Errorf("%q is not a flag: each line must contain one flag, such as --schema tables.json", line)
	}

	if name == "profile" {
		return errors.New("--profile is allowed only on the command line, because it gives functions access to a real account")
	}

	flag := cmd.Flags().Lookup(name)
	if flag == nil {
		for _, other := range cmd.Root().Commands() {
			if (other.Name() == "up" || other.Name() == "invoke") && other.Flags().Lookup(name) != nil {
				return nil
			}
		}
		return fmt.Errorf("unknown flag --%s: see `solotick up --help`", name)
	}

	if end < 0 {
		if value = flag.NoOptDefVal; value == "" {
			return fmt.Errorf("--%s has no value: put the value on the same line, as in --schema tables.json", name)
		}
	}

	if _, repeated := flag.Value.(pflag.SliceValue); repeated {
		lists[flag] = append(lists[flag], value)
		return nil
	}

	if flag.Changed {
		return nil
	}
	if err := flag.Value.Set(value); err != nil {
		return fmt.Errorf("invalid --%s %q: %w", name, value, err)
	}
	return nil
}
