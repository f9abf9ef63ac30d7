package main

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/modfile"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/starter"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/version"
)

const aboutNew = `solotick new makes a repository with one job in a new folder of the job's name:
its function and a test that crashes it at each of its requests, the CDK app
that deploys it with its alarms, and a Makefile.

In the folder of a Go module it adds the job to that. It changes no file that is
there, and says what to add to which.`

func newNew(c console) *cobra.Command {
	return &cobra.Command{
		Use:     "new NAME",
		Short:   "make a repository with a job, or add one to yours",
		Long:    aboutNew,
		Example: "  solotick new letters && cd letters && solotick up",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("expected the name of a job, such as invoice-reminder, got %d arguments", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			here, err := os.Getwd()
			if err != nil {
				return err
			}
			root, err := project.Root()
			if err != nil {
				return err
			}
			if jobs := project.JobsOf(root); jobs != "" {
				return fmt.Errorf("this folder is in the module of a CDK app, and the jobs that it deploys are in that of %s: type %s first to add one there", jobs, shell.Line("cd", jobs))
			}
			if root != here {
				return fmt.Errorf("this folder is in the module of %s: type %s first to add a job to it, or go where no module is", root, shell.Line("cd", root))
			}
			release := version.Own(version.Module)
			made, err := starter.New(here, args[0], release)
			if err != nil {
				return err
			}
			if made.Folder != "" && made.Requires {
				tidy := exec.CommandContext(cmd.Context(), "go", "mod", "tidy")
				tidy.Dir, tidy.Stderr = made.Folder, c.Err // what Go says shows that something goes on
				if err := tidy.Run(); err != nil {
					return fmt.Errorf("%s is written, and Go cannot get the modules that it asks for (%w): type cd %s && go mod tidy when it can", made.Folder, err, made.Folder)
				}
			}
			c.tell(made, release)
			return nil
		},
	}
}

// tell says what is there and what to type.
func (c console) tell(made *starter.Made, release string) {
	fmt.Fprintln(c.Out, "Written:")
	for _, name := range made.Files {
		fmt.Fprintln(c.Out, "  "+path.Join(made.Folder, name))
	}
	if len(made.Edits) > 0 {
		fmt.Fprintln(c.Out, "Left as they are:")
	}
	for _, l := range made.Edits {
		fmt.Fprintf(c.Out, "  %s: %s\n", l.Path, strings.ReplaceAll(l.Add, "\n", "\n    "))
	}
	fmt.Fprintln(c.Out, "Type next:")
	lines := next(made, release)
	for _, line := range lines {
		fmt.Fprintln(c.Out, "  "+line)
	}
	if strings.Contains(strings.Join(lines, " "), unknownCheckout) {
		fmt.Fprintln(c.Out, "Write the folder of your clone of solotick in the place of "+unknownCheckout+".")
	}
}

// next are the commands that lead from what is written to a job that runs.
func next(made *starter.Made, release string) (lines []string) {
	if made.Folder != "" {
		lines = append(lines, "cd "+made.Folder)
	}
	from := checkout()
	switch {
	case made.Requires:
	case release == "": // no go.mod can ask for a program that was built in a checkout
		lines = append(lines, shell.Line("go", "mod", "edit", "-replace="+version.Module+"="+from))
	default:
		lines = append(lines, "go get "+version.Module+"@"+release)
	}
	if release == "" && made.Deploy {
		lines = append(lines, shell.Line("go", "-C", "infra", "mod", "edit", "-replace="+version.Module+"="+from, "-replace="+version.Constructs+"="+path.Join(from, "infra")))
	}
	if made.Folder == "" || release == "" { // else it was done
		lines = append(lines, "go mod tidy")
	}
	return append(lines, "solotick up")
}

// unknownCheckout stands for the folder in which this program was built, if it was moved since.
const unknownCheckout = "CHECKOUT"

// checkout is the folder in which this program was built, as far as it lies there.
func checkout() string {
	program, err := os.Executable()
	if err != nil {
		return unknownCheckout
	}
	for dir := filepath.Dir(program); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "go.mod")); err == nil && modfile.ModulePath(text) == version.Module {
			return dir
		}
	}
	return unknownCheckout
}
