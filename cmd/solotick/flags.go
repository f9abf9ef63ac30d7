package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/internal/toolkit/when"
)

// timeFlag defines a flag for a time. It refuses an empty value, which a variable that is not
// set would give: without the time the command does something else.
func timeFlag(flags *pflag.FlagSet, to *string, name, usage string) {
	flags.Func(name, usage, func(text string) error {
		if text == "" {
			return errors.New("expected a time such as 02:00")
		}
		*to = text
		return nil
	})
}

// lengthFlag defines a flag for a length of time. It takes more than pflag's own: 1d, and
// '2 hours'.
func lengthFlag(flags *pflag.FlagSet, to *time.Duration, name string, value time.Duration, usage string) {
	*to = value
	flags.Var((*length)(to), name, usage)
}

type length time.Duration

func (l *length) Set(text string) error {
	d, err := when.Length(text)
	*l = length(d)
	return err
}

func (l *length) String() string {
	if *l == 0 {
		return "0" // which pflag leaves out of the help
	}
	return time.Duration(*l).String()
}

func (l *length) Type() string { return "duration" }

// exclusive refuses two flags that exclude each other, with a clearer message than cobra's.
// They are marked by MarkFlagsMutuallyExclusive.
func exclusive(cmd *cobra.Command, _ []string) (err error) {
	flags := cmd.Flags()
	flags.Visit(func(f *pflag.Flag) {
		for _, group := range f.Annotations["cobra_annotation_mutually_exclusive"] {
			for other := range strings.FieldsSeq(group) {
				if other != f.Name && flags.Changed(other) {
					err = fmt.Errorf("--%s and --%s exclude each other: leave one away", other, f.Name)
				}
			}
		}
	})
	return err
}

// flagsFile has the flags that up and invoke always need in a repository.
const flagsFile = "solotick.flags"

// readFlags sets the flags of a file that were not typed. One that may be repeated has
// those of the file first. A flag that only the other command has is left to it.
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
			return fmt.Errorf("%s, line %d: %w", path, number, err)
		}
	}
	for flag, values := range lists {
		if err := setBefore(flag, values); err != nil {
			return fmt.Errorf("%s: --%s: %w", path, flag.Name, err)
		}
	}
	return nil
}

// setBefore puts values before those that were typed. One may stand for several, as a,b does
// for --off.
func setBefore(flag *pflag.Flag, values []string) error {
	list, is := flag.Value.(pflag.SliceValue)
	if !is {
		return nil
	}
	typed := list.GetSlice()
	err := list.Replace(nil)
	for _, value := range values {
		err = errors.Join(err, flag.Value.Set(value))
	}
	return errors.Join(err, list.Replace(append(list.GetSlice(), typed...)))
}

// quoted is a value that stands in quotes as a whole, or behind the NAME= of a variable.
// Those within it belong to a command, or to JSON.
var quoted = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*=)?(?:'([^']*)'|"([^"]*)")$`)

// remark is one behind a value. What has a quote behind the # may be a text that goes on.
var remark = regexp.MustCompile(`[ \t]+#[^'"]*$`)

// asTyped is a value without its quotes and the remark behind it: people copy their lines from
// a shell. A dollar or a backslash stands for itself.
func asTyped(value string) string {
	return quoted.ReplaceAllString(remark.ReplaceAllString(value, ""), "${1}${2}${3}")
}

func readFlag(cmd *cobra.Command, line string, lists map[*pflag.Flag][]string) error {
	text, is := strings.CutPrefix(line, "--")
	name, value := text, ""
	end := strings.IndexAny(text, " \t=")
	if end >= 0 {
		name, value = text[:end], asTyped(strings.TrimSpace(text[end+1:]))
	}
	if !is || name == "" {
		return fmt.Errorf("%q is no flag: expected a line such as --schema tables.json", line)
	}
	if name == "profile" {
		return errors.New("--profile leads the functions to a real account: whoever wants that types it")
	}
	flag := cmd.Flags().Lookup(name)
	if flag == nil {
		for _, other := range cmd.Root().Commands() {
			if (other.Name() == "up" || other.Name() == "invoke") && other.Flags().Lookup(name) != nil {
				return nil
			}
		}
		return fmt.Errorf("there is no flag --%s: `solotick up --help` lists them", name)
	}
	if end < 0 {
		if value = flag.NoOptDefVal; value == "" {
			return fmt.Errorf("--%s has no value: expected a line such as --schema tables.json", name)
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
		return fmt.Errorf("--%s is %q: %w", name, value, err)
	}
	return nil
}
