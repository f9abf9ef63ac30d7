package main

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// newReference writes the commands' help as documents. It is hidden because only packagers
// need it.
func newReference(c console) *cobra.Command {
	var man string
	cmd := &cobra.Command{
		Use:    "reference",
		Short:  "write the reference of all commands, as Markdown or as man pages",
		Args:   noArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if man == "" {
				fmt.Fprint(c.Out, reference(cmd.Root()))
				return nil
			}
			if err := os.MkdirAll(man, 0o755); err != nil {
				return fmt.Errorf("--man: %w", err)
			}
			cmd.Root().DisableAutoGenTag = true // its date would make every build differ
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Section: "1", Source: "solotick"}, man)
		},
	}
	cmd.Flags().StringVar(&man, "man", "", "write man pages into this `folder`")
	return cmd
}

// answers describes what --json prints. New fields may be added; those there are keep
// their names and meaning.
func answers() string {
	var b strings.Builder
	b.WriteString("## JSON\n\nWhat `--json` prints. Times are RFC 3339; a field without a value is absent, and new ones may be added.\n")
	for _, a := range []struct {
		of    string
		value any
	}{
		{"`why`", why.Answer{}},
		{"`status`: `{\"jobs\": [...]}`, each", operator.Status{}},
		{"`history`: `{\"job\": ..., \"entries\": [...]}`, each", operator.Entry{}},
		{"`pause`, `resume`, `stop`, `release`, `progress`: `{\"jobs\": [...]}`, each", operator.Changed{}},
		{"`run`, a line for each tick", operator.Ran{}},
		{"`watch`, a line for each change", operator.Change{}},
		{"`check`", check.Report{}},
		{"`findings` of `check`, each", check.Finding{}},
		{"`up`, a line for each event", playground.Message{}},
	} {
		fmt.Fprintf(&b, "\n%s:\n\n| field | meaning |\n|---|---|\n", a.of)
		for field := range reflect.TypeOf(a.value).Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name != "" {
				fmt.Fprintf(&b, "| `%s` | %s |\n", name, field.Tag.Get("doc"))
			}
		}
	}
	return b.String()
}

// reference is docs/commands.md.
func reference(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("# The commands\n\n`make docs` writes this page from what the commands say of themselves.\n\n")
	section := func(cmd *cobra.Command, flags string) {
		text := cmd.Long
		if text == "" {
			text = cmd.Short
		}
		fmt.Fprintf(&b, "## %s\n\n%s\n\n```\n%s\n\n%s```\n\n", cmd.CommandPath(), text, cmd.UseLine(), flags)
		if cmd.Example != "" {
			fmt.Fprintf(&b, "For example:\n\n```\n%s\n```\n\n", cmd.Example)
		}
	}
	section(root, root.PersistentFlags().FlagUsages())
	for _, cmd := range root.Commands() {
		if !cmd.Hidden && cmd.Name() != "help" {
			section(cmd, cmd.LocalNonPersistentFlags().FlagUsages())
		}
	}
	return b.String() + answers()
}

func newVersion(c console) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "print the version",
		Args:  noArgs,
		Run: func(*cobra.Command, []string) {
			fmt.Fprintln(c.Out, "solotick", versionOf(debug.ReadBuildInfo()))
		},
	}
}

// versionOf is that of the module, "devel" for one that was built from its folder.
func versionOf(info *debug.BuildInfo, known bool) string {
	if !known || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return "devel"
	}
	return info.Main.Version
}

// newCompletion replaces cobra's, whose help is a page for each shell.
func newCompletion(c console) *cobra.Command {
	var bare bool
	cmd := &cobra.Command{
		Use:   "completion bash|zsh|fish|powershell",
		Short: "write a script with which a shell completes commands and jobs",
		Long: `Writes the script with which a shell completes commands, flags and the names of
the stack's jobs. A line in the shell's start file reads it each time. For bash
the package bash-completion has to be there.`,
		Example: `  echo 'source <(solotick completion bash)' >>~/.bashrc
  echo 'autoload -U compinit; compinit; source <(solotick completion zsh)' >>~/.zshrc
  solotick completion fish >~/.config/fish/completions/solotick.fish
  solotick completion powershell | Out-String | Invoke-Expression`,
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			switch shell := strings.Join(args, " "); {
			case shell == "bash":
				return root.GenBashCompletionV2(c.Out, !bare)
			case shell == "zsh" && bare:
				return root.GenZshCompletionNoDesc(c.Out)
			case shell == "zsh":
				return root.GenZshCompletion(c.Out)
			case shell == "fish":
				return root.GenFishCompletion(c.Out, !bare)
			case shell == "powershell" && bare:
				return root.GenPowerShellCompletion(c.Out)
			case shell == "powershell":
				return root.GenPowerShellCompletionWithDesc(c.Out)
			case shell == "":
				return errors.New("which shell? It completes in bash, zsh, fish or powershell")
			default:
				return fmt.Errorf("there is no completion for %s: expected one of bash, zsh, fish or powershell", show.Quote(shell))
			}
		},
	}
	cmd.Flags().BoolVar(&bare, "no-descriptions", false, "complete without explaining")
	return cmd
}
