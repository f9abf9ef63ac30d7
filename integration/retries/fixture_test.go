package retries

import (
	"context"
	"database/sql"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	_ "modernc.org/sqlite"

	"github.com/solotick/solotick/internal/cli"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

const longJob = `{"finishWithin": "1h"}`

// export is a job whose loop writes the rows 0, 1 and 2.
type export struct {
	*simulation.Installation
	function *simulation.Function
	db       *sql.DB
	loop     singleton.Work

	rows  string
	fault func(row int) error
}

// forEachLoop runs a test after the job's first tick.
func forEachLoop(t *testing.T, test func(*export)) {
	t.Helper()
	t.Parallel()
	for name, loop := range map[string]func(*export, context.Context, *singleton.Run) error{
		"Pages": (*export).pages, "Items": (*export).items, "SQLPages": (*export).sqlPages, "Each": (*export).hours,
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, simulation.Options{CLI: runCLI}, func(s *simulation.Installation) {
				db, err := sql.Open("sqlite", "file:"+filepath.Join(s.TempDir(), "export.db")+"?_pragma=synchronous(OFF)")
				s.Must(err)
				defer db.Close()

				e := &export{Installation: s, db: db, fault: func(int) error { return nil }}
				e.loop = func(ctx context.Context, run *singleton.Run) error { return loop(e, ctx, run) }
				e.function = s.Deploy(&simulation.Function{Name: "export", Runtime: simulation.GoStart, Schedule: "cron(0 2/3 * * ? *)"})
				s.PassTicks(e.function, 1)
				test(e)
			})
		})
	}
}

func runCLI(ctx context.Context, args []string, terminal simulation.Terminal) int {
	env := map[string]string{"USER": simulation.Operator}
	return cli.Run(ctx, args, cli.Console{
		Getenv: func(name string) string { return env[name] }, AWS: &terminal.AWS,
		In: terminal.In, Out: terminal.Out, Err: terminal.Err,
	})
}

func (e *export) write(row int) error {
	if err := e.fault(row); err != nil {
		return err
	}
	e.rows += strconv.Itoa(row)
	return nil
}

func (e *export) pages(ctx context.Context, run *singleton.Run) error {
	return singleton.Pages(ctx, run, func(_ context.Context, row int) ([]types.TransactWriteItem, int, error) {
		return nil, (row + 1) % 3, e.write(row)
	})
}

func (e *export) items(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[int]{
		List: func(_ context.Context, after string) ([]int, bool, error) {
			return slices.DeleteFunc([]int{0, 1, 2}, func(row int) bool { return strconv.Itoa(row) <= after }), false, nil
		},
		Key:    strconv.Itoa,
		Handle: func(_ context.Context, row int, _ string) error { return e.write(row) },
	})
}

func (e *export) sqlPages(ctx context.Context, run *singleton.Run) error {
	return singleton.SQLPages(ctx, run, e.db, func(_ context.Context, _ *sql.Tx, row int) (int, bool, error) {
		return row + 1, row < 2, e.write(row)
	})
}

func (e *export) hours(ctx context.Context, run *singleton.Run) error {
	calendar := period.Calendar{Unit: period.Hour, TimeZone: "UTC", First: "2000-01-01T00"}
	return calendar.Each(ctx, run, func(_ context.Context, hour period.Period) error {
		return e.write(hour.Start.Hour() - runtest.Since(run).Hour())
	})
}

// replaceRows is a handler that clears its output before the first page, as the manual advises.
func (e *export) replaceRows(ctx context.Context, run *singleton.Run) error {
	if run.Cursor == "" {
		e.rows = ""
	}
	return e.loop(ctx, run)
}

func (e *export) deploy(spec string) {
	e.function.Spec = spec
	e.Deploy(e.function)
}

// failRow makes the next attempts at a row return an error.
func (e *export) failRow(failing, attempts int, err error) {
	e.fault = func(row int) error {
		if row != failing || attempts == 0 {
			return nil
		}
		attempts--
		return err
	}
}

// passTick runs the next tick, and waits for its retries and alerts.
func (e *export) passTick(work singleton.Work) {
	e.function.Work = work
	e.PassTicks(e.function, 1)
	e.Pass(20 * time.Minute)
}

func (e *export) wantRows(want string) {
	e.Helper()
	if e.rows != want {
		e.Errorf("got the rows %q, want %q", e.rows, want)
	}
}

func (e *export) wantCompleteWithoutAlert() {
	e.Helper()
	e.wantRows("012")
	e.WantMessages()
	e.Want(0, "status export --check")
}

// follow runs the printed command that has a flag.
func (e *export) follow(printed simulation.Output, flag string) {
	e.Helper()
	for line := range strings.Lines(printed.Stdout) {
		command, found := strings.CutPrefix(strings.TrimSpace(line), "solotick ")
		if found && strings.Contains(command, flag) {
			e.Want(0, strings.Replace(command, "...", "checked", 1)+" --yes")
			return
		}
	}
	e.Fatalf("no command with %s in:\n%s", flag, printed)
}

// retried calls a handler again if it fails.
func retried(work singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		if work(ctx, run) == nil {
			return nil
		}
		return work(ctx, run)
	}
}
