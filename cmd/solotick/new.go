package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/modfile"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/starter"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/version"
)

const aboutNew = `solotick new creates a project in the directory NAME. The project contains one
job, a crash test, a CDK app that deploys the job with alarms, and a Makefile.
If solotick was built from a clone, the project's go.mod files use that clone.

In the root of a Go module, it adds the job to that module. It never modifies
existing files; it prints the edits that they need.`

func newNew(c console) *cobra.Command {
	return &cobra.Command{
		Use:     "new NAME",
		Short:   "create a project with a job, or add a job to your module",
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
			if module := modulePath(root); module == version.Module || strings.HasPrefix(module, version.Module+"/") {
				return fmt.Errorf("%s is in solotick's own source tree: create the project elsewhere, for example with cd ~ && %s", here, shell.Line("solotick", "new", args[0]))
			}
			if jobs := project.JobsOf(root); jobs != "" {
				return fmt.Errorf("this directory belongs to the CDK app for the jobs in %s: type %s first to add a job there", jobs, shell.Line("cd", jobs))
			}
			if root != here {
				return fmt.Errorf("this directory is inside the module in %s: type %s first to add a job to it, or leave the module to create a project", root, shell.Line("cd", root))
			}
			source := starter.Source{Release: version.Own(version.Module)}
			if source.Release == "" {
				source.Checkout = checkout()
			}
			made, err := starter.New(here, args[0], source)
			if err != nil {
				return err
			}
			if made.Dir != "" && made.Requires {
				tidy := exec.CommandContext(cmd.Context(), "go", "mod", "tidy")
				tidy.Dir, tidy.Stderr = made.Dir, c.Err // shows download progress
				if err := tidy.Run(); err != nil {
					return fmt.Errorf("created %s, but could not download its dependencies (%w): to retry, run cd %s && go mod tidy", made.Dir, err, made.Dir)
				}
			}
			c.printCreated(made, source)
			return nil
		},
	}
}

// printCreated lists the new files and the next steps.
func (c console) printCreated(made *starter.Result, source starter.Source) {
	fmt.Fprintln(c.Out, "Created:")
	for _, name := range made.Files {
		fmt.Fprintln(c.Out, "  "+path.Join(made.Dir, name))
	}
	if len(made.Edits) > 0 {
		fmt.Fprintln(c.Out, "Edit these files:")
	}
	for _, l := range made.Edits {
		fmt.Fprintf(c.Out, "  %s: %s\n", l.Path, strings.ReplaceAll(l.Add, "\n", "\n    "))
	}
	fmt.Fprintln(c.Out, "Next steps:")
	lines := nextSteps(made, source)
	for _, line := range lines {
		fmt.Fprintln(c.Out, "  "+line)
	}
	if strings.Contains(strings.Join(lines, " "), unknownCheckout) {
		fmt.Fprintln(c.Out, "Replace "+unknownCheckout+" with the path of your solotick clone.")
	}
}

// nextSteps returns the commands that get the new job running.
func nextSteps(made *starter.Result, source starter.Source) (lines []string) {
	if made.Dir != "" {
		lines = append(lines, "cd "+made.Dir)
	}
	release, from := source.Release, cmp.Or(source.Checkout, unknownCheckout)
	switch {
	case made.Requires:
	case release == "":
		lines = append(lines, shell.Line("go", "mod", "edit", "-replace="+version.Module+"="+from))
	default:
		lines = append(lines, "go get "+version.Module+"@"+release)
	}
	if source == (starter.Source{}) && made.Deploy {
		lines = append(lines, shell.Line("go", "-C", "infra", "mod", "edit", "-replace="+version.Module+"="+from, "-replace="+version.Constructs+"="+path.Join(from, "infra")))
	}
	if made.Dir == "" || !made.Requires { // otherwise new has already run it
		lines = append(lines, "go mod tidy")
	}
	return append(lines, "solotick up")
}

// unknownCheckout is the placeholder for a clone that cannot be found.
const unknownCheckout = "CHECKOUT"

// checkout returns the clone that this binary was built from or is stored in, or "" if there
// is none.
func checkout() string {
	_, source, _, _ := runtime.Caller(0) // relative if built with -trimpath
	binary, _ := os.Executable()         // empty on error
	for _, file := range []string{source, binary} {
		for dir := filepath.Dir(file); filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if modulePath(dir) == version.Module {
				return dir
			}
		}
	}
	return ""
}

// modulePath returns the path of the module rooted at dir, or "" if there is none.
func modulePath(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return ""
	}
	return modfile.ModulePath(text)
}
