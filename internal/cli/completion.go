package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// newCompletion replaces cobra's completion command, which has a help page per shell.
func newCompletion(c Console) *cobra.Command {
	var bare bool
	cmd := &cobra.Command{
		Use:   "completion bash|zsh|fish|powershell",
		Short: "generate a shell completion script",
		Long: `Prints a script that completes commands, flags and job names. Bash requires the
bash-completion package.`,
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
				return errors.New("missing shell name: pass bash, zsh, fish or powershell")
			default:
				return fmt.Errorf("unsupported shell %s: must be bash, zsh, fish or powershell", show.Quote(shell))
			}
		},
	}

	cmd.Flags().BoolVar(&bare, "no-descriptions", false, "omit descriptions from the completions")
	return cmd
}
