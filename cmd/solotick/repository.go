package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/dev/playground/state"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/shell"
)

// repository is where up and invoke find the jobs, and what they give them.
type repository struct {
	console
	project project.Options
	network endpoint.Network
	with    string
	profile string // of the account that the functions reach besides; "": none
	region  string // in its place
}

const aboutRepository = `A job is a program that calls solotick.Start, or a scheduled function in another
language that a template has. Its tables come from a file that the repository
has anyway (--schema; outside of a Go module template.yaml), and what they begin
with from another one (--items); its other variables come from --env, --env-file
and a file .env.
Flags that everybody needs may stand in the file solotick.flags, one on a line;
those that are typed win.

No function reaches an AWS account, unless you name its --profile: then all but
DynamoDB, EventBridge and Lambda is real, and up plays no schedules.`

func (r *repository) bind(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArrayVar(&r.project.Schemas, "schema", nil, "`file` with tables: the JSON for aws dynamodb create-table, or a template, with its jobs in other languages; may be repeated")
	flags.StringArrayVar(&r.project.Items, "items", nil, "`file` with what new tables begin with: what aws dynamodb batch-write-item takes or scan answers, or plain JSON; may be repeated")
	flags.StringArrayVar(&r.project.Env, "env", nil, "`NAME=VALUE` in the functions' environment, one variable as it stands; may be repeated")
	flags.StringArrayVar(&r.project.EnvFiles, "env-file", nil, "`file` with such lines; may be repeated")
	flags.StringVar(&r.with, "with", "", "`command` to run beside the jobs, such as a mock of a service that they call")
	lengthFlag(flags, &r.project.Lease, "lease", 0, "`lease` in the place of the jobs' own, such as 5s to see a takeover soon")
	lengthFlag(flags, &r.network.Slow, "slow", 0, "`time` that a request of a job to its tables takes on its way, such as 400ms")
	flags.IntVar(&r.network.Page, "page", 0, "`items` in an answer of Query and Scan at most, to see what a job does with many pages")
	flags.BoolVar(&r.project.Debug, "debug", false, "build the jobs for a debugger; while it holds a process, the job's lease and timeout stand still")
	flags.StringArrayVar(&r.project.Commands, "command", nil, "`JOB=COMMAND` for a job in another language: its name, or the file with its numbers, and what starts its runtime client; may be repeated")
	flags.BoolVar(&r.project.KeepEvent, "keep-event", false, "give a --command function its schedule's original event, and return its own response")
	flags.StringArrayVar(&r.project.Parameters, "parameter", nil, "`NAME=VALUE` for a template's parameter, resource or attribute, such as Stage=dev; may be repeated")
	flags.StringVar(&r.project.Folder, "functions", "", "`folder` with <job>/bootstrap built for this machine, in the place of packages")
}

// check refuses what is wrong before anything is built.
func (r *repository) check(cmd *cobra.Command) error {
	if err := readFlags(cmd, flagsFile); err != nil {
		return err
	}
	r.profile, r.region = cmd.Flag("profile").Value.String(), cmd.Flag("region").Value.String()
	switch {
	case r.profile == "" && cmd.Flag("profile").Changed:
		return errors.New("--profile is empty: name the AWS profile, or leave the flag away to reach no account")
	case r.network.Slow < 0 || r.network.Slow > time.Minute:
		return fmt.Errorf("--slow is %s: expected a duration up to 1m, such as 400ms", r.network.Slow)
	case r.network.Page < 0:
		return fmt.Errorf("--page is %d: expected a number of items, 0 for as many as a job asks for", r.network.Page)
	}
	return nil
}

// account is that of --profile, for the services that are not played. AWS_PROFILE does not
// count: it was set for something else.
func (r *repository) account(ctx context.Context) (*cloud.Profile, error) {
	t := target{console: r.console}
	config, err := operator.Access{Profile: r.profile, Region: r.region, Code: func() (string, error) { return t.code(ctx) }}.Config(ctx)
	if err != nil {
		return nil, err
	}
	return cloud.NewProfile(r.profile, config), nil
}

// dotEnv has the user's own variables. It is always read, as by other tools, and usually not
// committed.
const dotEnv = ".env"

// built is the folder of functions that were built by hand, as <job>/bootstrap.
const built = "dist/local"

// templates are what SAM calls the template of a repository.
var templates = []string{"template.yaml", "template.yml", "template.json"}

// findUnasked names what is to be played in a folder that is no Go module, where the user has
// named nothing: functions that were built by hand, or those of the template.
func (r *repository) findUnasked() {
	p := &r.project
	if p.Folder != "" || len(p.Packages) > 0 || exists("go.mod") {
		return
	}
	if exists(built) {
		p.Folder = built
	} else if i := slices.IndexFunc(templates, exists); i >= 0 && len(p.Schemas) == 0 && len(p.Commands) == 0 {
		p.Schemas = templates[i : i+1]
	}
}

// load finds and builds the jobs. The caller closes the project of the options.
func (r *repository) load(ctx context.Context) (playground.Options, error) {
	var account *cloud.Profile
	if r.profile != "" {
		var err error
		if account, err = r.account(ctx); err != nil {
			return playground.Options{}, err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return playground.Options{}, err
	}
	r.project.Log, r.project.DotEnv, r.project.Flags, r.project.Wrapper = r.Err, dotEnv, flagsFile, self
	r.findUnasked()
	p, err := project.Load(ctx, r.project)
	if only := r.project.Only; errors.Is(err, project.ErrNoJob) && only != "" {
		switch folder := asPackage(only); {
		case exists(path.Join(built, only, "bootstrap")): // a program that makes its handler itself
			r.project.Folder = built
			p, err = project.Load(ctx, r.project)
		case strings.Contains(only, "/") && folder != only:
			r.project.Only, r.project.Packages = "", []string{folder}
			p, err = project.Load(ctx, r.project)
		}
	}
	if err != nil {
		return playground.Options{}, err
	}
	o := playground.Options{Project: *p, Profile: account, Debug: r.project.Debug, Network: r.network, With: r.with, Endpoint: r.Getenv("DYNAMODB_ENDPOINT"), Out: r.Out}
	if root, err := project.Root(); err == nil {
		o.Tokens, _ = state.FolderOf(root) // empty if the user has no cache directory
	}
	if o.Endpoint != "" && len(r.project.Items) > 0 {
		o.Notes = append(o.Notes, "--items does nothing here: the tables are those of DYNAMODB_ENDPOINT, with what is in them.")
	}
	return o, nil
}

func exists(name string) bool {
	_, err := os.Stat(filepath.FromSlash(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// isPackage reports whether an argument is a package, such as ./x or example.com/x, and not
// the name of a job.
func isPackage(arg string) bool {
	host, _, more := strings.Cut(arg, "/")
	return more && strings.Contains(host, ".") || filepath.IsAbs(arg)
}

// asPackage writes a folder, or a pattern of some, as Go takes it: without the ./, which shells
// leave out when they complete a path, it would be sought in the standard library.
func asPackage(arg string) string {
	info, err := os.Stat(strings.TrimSuffix(arg, "..."))
	if err != nil || !info.IsDir() || isPackage(arg) {
		return arg
	}
	return "./" + arg
}

// supported refuses a system without the signals that the local Lambda needs. Windows has
// Linux beside it.
func supported(system string, line []string) error {
	switch system {
	case "linux", "darwin":
		return nil
	case "windows":
		words := append([]string{"solotick"}, line[min(1, len(line)):]...)
		line := strings.ReplaceAll(shell.Line(words...), `"`, `\"`) // for cmd and PowerShell
		return fmt.Errorf(`functions run here in Linux only, which Windows has as WSL: type wsl bash -lc "%s"`, line)
	}
	return fmt.Errorf("functions do not run here on %s: the local Lambda needs the signals of Linux or macOS", system)
}
