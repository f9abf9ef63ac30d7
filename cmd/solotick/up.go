package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/playground/state"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/scenario"
)

const aboutUp = `solotick up runs the jobs of a repository on this machine until Ctrl-C: their
functions as real processes behind a local Lambda, their schedules, a DynamoDB
in memory, and a page to watch them and to do to them what happens in the field.
The page's address is also an endpoint for these commands: set AWS_ENDPOINT_URL
to it and use --stack local.

The jobs are those among the packages, ./... by default. A change that is saved
is in a job's next run. The tables go on from the last time, unless --fresh
begins them anew. A COMMAND is run when every job is ready, with new tables each
time, and up ends with its exit code. Without a terminal each event is a line
that begins with its name, the first "ready: URL", and with --json an object.

` + aboutRepository + `

With --scenario it plays what can happen to a function (normal runs, a tick
delivered twice, an overlap, kill -9, a frozen holder) with solotick's own three
samples, checks the result in the tables, and ends.

DYNAMODB_ENDPOINT in the environment is the URL of a DynamoDB to use in place
of the one in memory (DynamoDB Local, for example). Tables that are missing
there are made, and deleted at the end.`

// newUp starts the system, to be played with or for the scenario.
func newUp(c console) *cobra.Command {
	var play bool
	var speed float64
	var listen string
	var off []string
	var fresh bool
	r := &repository{console: c}
	demo := scenario.Options{Endpoint: c.Getenv("DYNAMODB_ENDPOINT"), Out: c.Out}
	cmd := &cobra.Command{
		Use:     "up [PACKAGE...] [-- COMMAND [ARGUMENT...]]",
		Short:   "run a repository's jobs on this machine",
		Long:    aboutUp,
		Example: "  solotick up\n  solotick up --schema tables.json --speed 30 ./functions/...\n  solotick up --scenario",
		RunE: func(cmd *cobra.Command, packages []string) error {
			var command []string
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				packages, command = packages[:dash], packages[dash:]
				if err := checkCommand(command); err != nil {
					return err
				}
			}
			if err := supported(runtime.GOOS, os.Args); err != nil {
				return err
			}
			if play {
				if err := noArgs(cmd, append(packages, command...)); err != nil {
					return err
				}
				if err := onlyForScenario(cmd); err != nil {
					return err
				}
				demo.Functions, demo.Listen = cmp.Or(r.project.Folder, built), cmp.Or(listen, "127.0.0.1:0")
				ok, err := scenario.Run(cmd.Context(), demo)
				return verdict(cmd.Context(), ok, err)
			}
			for _, name := range []string{"without-fencing", "keep-logs", "trace"} {
				if cmd.Flags().Changed(name) {
					return fmt.Errorf("--%s is for the scenario: add --scenario", name)
				}
			}
			for _, p := range packages {
				r.project.Packages = append(r.project.Packages, asPackage(p))
			}
			if err := r.check(cmd); err != nil {
				return err
			}
			if err := errors.Join(playground.CheckSpeed(speed), endpoint.CheckAddress(cmp.Or(listen, "127.0.0.1:0"))); err != nil {
				return err
			}
			if r.profile != "" && speed != 1 {
				return errors.New("--speed is not for --profile: a real account would get so many times as many requests")
			}
			o, err := r.load(cmd.Context())
			if err != nil {
				return err
			}
			o.Speed, o.Listen, o.Off = speed, listen, off
			if o.Root, err = project.Root(); err != nil {
				return errors.Join(err, o.Close())
			}
			switch {
			case cmd.Flag("json").Value.String() == "true":
				o.Format, o.WithOut = playground.JSON, c.Err
			case c.Width == 0: // no terminal, so programs read it
				o.Format, o.WithOut = playground.Lines, c.Err
			}
			keep(&o, fresh)
			if len(command) > 0 {
				o.State = "" // it finds the same each time
				o.Command = playground.Command{Args: command, In: c.In, Out: c.Child, Err: c.Err}
				o.Out = c.Err // the other is the command's
			}
			err = playground.Run(cmd.Context(), o)
			if ended, is := errors.AsType[*playground.ExitError](err); is {
				err = &exitError{code: ended.Code}
			}
			return errors.Join(err, o.Close())
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.Float64Var(&speed, "speed", 1, "so many times as many ticks, up to 600: with 60 a job that is due every five minutes runs every five seconds")
	flags.StringVar(&listen, "listen", "", "loopback `address` of the page and the endpoints, in the place of the folder's own; port 0 is a free one")
	flags.StringSliceVar(&off, "off", nil, "`jobs` whose schedules are not played, or all: they run when you deliver a tick")
	r.bind(cmd)
	flags.BoolVar(&fresh, "fresh", false, "begin the tables anew, and not with what was there the last time")
	flags.BoolVar(&play, "scenario", false, "play the scenario, check the result, and end")
	flags.BoolVar(&demo.WithoutFencing, "without-fencing", false, "the scenario with a job that writes without the held check and a target that ignores tokens; it must end in a failed verdict")
	flags.BoolVar(&demo.Trace, "trace", false, "with --scenario, print every event and each run's request counts")
	flags.StringVar(&demo.KeepLogs, "keep-logs", "", "write every event and every request of the scenario to this `folder`, as JSON lines")
	cmd.MarkFlagsMutuallyExclusive("scenario", "speed")
	return cmd
}

// onlyForScenario refuses the flags of up that mean nothing to the scenario.
func onlyForScenario(cmd *cobra.Command) (err error) {
	own := []string{"scenario", "without-fencing", "keep-logs", "trace", "functions", "listen"}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		ofAll := cmd.InheritedFlags().Lookup(f.Name) != nil && f.Name != "profile" // such as --json
		if err == nil && !ofAll && !slices.Contains(own, f.Name) {
			err = fmt.Errorf("--%s is not for the scenario, which brings all that its jobs need: leave one away", f.Name)
		}
	})
	return err
}

// checkCommand refuses what cannot be started, before the jobs are built for it.
func checkCommand(command []string) error {
	if len(command) == 0 || command[0] == "" {
		return errors.New("there is no command behind --: expected one such as go test ./..., or leave -- away")
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		return fmt.Errorf("the command behind -- cannot be started: %w", err)
	}
	return nil
}

// keep saves the tables in memory for the next start.
func keep(o *playground.Options, fresh bool) {
	if o.Endpoint != "" {
		if fresh {
			o.Notes = append(o.Notes, "--fresh does nothing here: the tables are those of DYNAMODB_ENDPOINT, with what is in them.")
		}
		return
	}
	folder, err := state.FolderOf(o.Root)
	if err != nil {
		o.Notes = append(o.Notes, "The tables are not kept for the next time: "+err.Error())
		return
	}
	o.State, o.Fresh = folder, fresh
}
