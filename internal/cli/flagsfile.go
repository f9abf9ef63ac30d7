package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/solotick/solotick/internal/toolkit/textfile"
)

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

	defaults := map[*pflag.Flag][]string{}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := readFlag(cmd, line, defaults); err != nil {
			return textfile.Errorf("%s, line %d: %w", path, number, err)
		}
	}

	for flag, values := range defaults {
		if err := setBefore(flag, values); err != nil {
			return textfile.Errorf("%s: --%s: %w", path, flag.Name, err)
		}
		flag.Changed = true // so the command validates the value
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

// modeFlags change what a command does, so they cannot be defaults.
var modeFlags = []string{"from", "to", "crash", "yes", "stack", "table", "scenario", "without-fencing", "trace", "keep-logs", "help"}

// readFlag adds a line's value to the defaults. It also sets the flag, unless the flag is repeatable or
// is on the command line.
func readFlag(cmd *cobra.Command, line string, defaults map[*pflag.Flag][]string) error {
	name, value, hasValue, err := parseFlag(cmd.Root(), line)
	if err != nil {
		return err
	}

	flag := cmd.Flags().Lookup(name)
	switch {
	case name == "profile":
		return errors.New("--profile is allowed only on the command line, because it gives functions access to a real account")
	case flag == nil && isLocalFlag(cmd.Root(), name):
		return nil
	case flag == nil:
		return fmt.Errorf("unknown flag %+q: see `solotick %s --help`", "--"+name, cmd.Name())
	case slices.Contains(modeFlags, name):
		return fmt.Errorf("--%s is allowed only on the command line", name)
	case !hasValue && flag.NoOptDefVal == "":
		return fmt.Errorf("--%s has no value: put the value on the same line, as in --schema tables.json", name)
	case !hasValue:
		value = flag.NoOptDefVal
	}

	defaults[flag] = append(defaults[flag], value)
	if _, repeatable := flag.Value.(pflag.SliceValue); repeatable || flag.Changed {
		return nil
	}
	if err := flag.Value.Set(value); err != nil {
		return fmt.Errorf("invalid --%s %q: %w", name, value, err)
	}
	return nil
}

// isLocalFlag reports whether up or invoke has a flag.
func isLocalFlag(root *cobra.Command, name string) bool {
	return slices.ContainsFunc(root.Commands(), func(cmd *cobra.Command) bool {
		return (cmd.Name() == "up" || cmd.Name() == "invoke") && cmd.Flags().Lookup(name) != nil
	})
}

var (
	// quotation matches quoted text and the character before it. An apostrophe in a word opens no quotation.
	quotation     = regexp.MustCompile(`(?:^|[^\pL\pN])(?:'[^']*'|"[^"]*")`)
	comment       = regexp.MustCompile(`[\s\pZ]#`)
	option        = regexp.MustCompile(`[\s\pZ](\p{Pd}{1,2})([A-Za-z][\w-]*)`)
	otherVariable = regexp.MustCompile(`=.*[\s\pZ]([A-Z][A-Z0-9_]*)=`) // a connection string has lowercase names

	// quoted matches a fully quoted value, optionally after NAME=. Inner quotes are part of the value.
	quoted            = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*=)?(?:'([^']*)'|"([^"]*)")$`)
	shellVariable     = regexp.MustCompile(`^"?\w+="?(?:\$[A-Za-z_(]|[^']*\$\{)`) // a password can have a $ in other places
	typographicQuotes = regexp.MustCompile(`^(?:[A-Za-z_][A-Za-z0-9_]*=)?[“„‘].*[”“’]$`)
)

// parseFlag splits a line of the flags file. It strips quotes and a trailing comment, because users copy
// lines from a shell, but it expands nothing. It rejects a line that a shell would read differently.
func parseFlag(root *cobra.Command, line string) (name, value string, hasValue bool, err error) {
	// bare has the line's length, but none of its quoted text.
	bare := quotation.ReplaceAllStringFunc(line, func(match string) string {
		start := strings.IndexByte(match[:len(match)-1], match[len(match)-1])
		return match[:start] + strings.Repeat("_", len(match)-start)
	})
	remark := ""
	if at := comment.FindStringIndex(bare); at != nil {
		remark = line[at[1]:]
		line = strings.TrimSpace(line[:at[0]])
		bare = bare[:len(line)]
	}

	name, isFlag := strings.CutPrefix(line, "--")
	if end := strings.IndexAny(name, " \t="); end >= 0 {
		name, value, hasValue = name[:end], strings.TrimSpace(name[end+1:]), true
	}

	isCommand := name == "with" || name == "command"
	second := secondFlag(root, bare)
	variable := otherVariable.FindStringSubmatch(strings.TrimPrefix(bare, "--env="))
	mayBeText := remark != "" && !strings.ContainsAny(remark[:1], " \t#") // as in "Order #1"
	switch {
	case !isFlag || name == "":
		err = fmt.Errorf("%+q is not a flag: each line must contain one flag, such as --schema tables.json", line)
	case strings.HasSuffix(bare, `\`):
		err = errors.New("the line ends with a backslash: remove it and put each flag on one line, or quote the value")
	case second != "" && !isCommand:
		err = fmt.Errorf("%s follows --%s: put each flag on its own line, or quote the value", second, name)
	case name == "env" && variable != nil:
		err = fmt.Errorf("%s follows another variable: give each variable its own --env line, or quote the value", variable[1])
	case mayBeText && name == "env" && !quoted.MatchString(value):
		err = errors.New("# is ambiguous: add a space after it to start a comment, or quote the value")
	case name == "env" && shellVariable.MatchString(value):
		err = errors.New("this file does not expand variables: use ${NAME} in an --env-file, or put a literal value in single quotes")
	case typographicQuotes.MatchString(value):
		err = errors.New(`the value is in typographic quotes: use " or '`)
	}
	return name, quoted.ReplaceAllString(value, "${1}${2}${3}"), hasValue, err
}

// secondFlag returns the first flag after the line's start. A word with mistyped dashes counts only if up or
// invoke has that flag, because a value can contain another program's options.
func secondFlag(root *cobra.Command, line string) string {
	for _, match := range option.FindAllStringSubmatch(line, -1) {
		if dashes, name := match[1], match[2]; dashes == "--" || isLocalFlag(root, name) {
			return dashes + name
		}
	}
	return ""
}
