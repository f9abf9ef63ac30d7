//go:build runtimes

package runtimes

import (
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
)

// clearingPythonJob writes six rows to a file, which it clears at an empty cursor. The file "fault" selects
// a failure. The handler's last line, which calls the loop, is missing.
const clearingPythonJob = `import os, pathlib, signal
import solotick

rows = pathlib.Path("rows")

def handler(event, context):
    run = solotick.current()
    if not run.cursor:
        rows.write_text("")

    fault = pathlib.Path("fault").read_text().strip()
    if fault == "return":
        return
    if fault == "error":
        raise OSError("the source is down")
    if fault == "kill":
        os.kill(os.getpid(), signal.SIGKILL)

    def write(n, idempotency_key=None):
        if fault == f"row-{n}":
            raise OSError("invalid row")
        rows.write_text(rows.read_text() + str(n))

    def page(cursor):
        n = cursor or 1
        write(n)
        return [], n + 1 if n < 6 else None

    `

// failedRestartScript fails a restart, and runs the command that why advises. It prints the rows before
// the restart, after it, and at the end. Its arguments are the faults of the earlier reruns and of the restart.
const failedRestartScript = `
tick=2025-01-01T02:00:00Z
run() {
	echo "$1" >fault
	shift
	solotick run Job --tick "$tick" --yes "$@" >&2
}
show() { printf '[%s]' "$(cat rows)"; }

run none
for fault in $1; do run "$fault" --force; done
show

run "$2" --force --restart && exit 1
show

echo none >fault
solotick why Job --at "$tick" >advice
cat advice >&2
command=$(grep -o -m 1 'solotick .*run .*--force.*' advice) || exit 1
eval "$command --yes" >&2 && show
`

func TestAdvisedRerunRestoresRowsAfterFailedRestart(t *testing.T) {
	t.Parallel()
	const (
		pages = "run.pages(page)"
		items = "run.items(list_page=lambda _: (list(range(1, 7)), None), key=str, handle=write)"

		unfinishedRerun = "row-4"
		gap             = "row-4 return"
	)

	for name, tc := range map[string]struct{ loop, earlier, fault string }{
		"pages, error before the loop":   {pages, unfinishedRerun, "error"},
		"pages, error in the first page": {pages, unfinishedRerun, "row-1"},
		"pages with a gap, killed":       {pages, gap, "kill"},
		"items, killed":                  {items, unfinishedRerun, "kill"},
		"items with a gap, error":        {items, gap, "error"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSAMProject(t, map[string]string{
				"template.yaml": samFunction(hourly("")),
				"app.py":        clearingPythonJob + tc.loop,
				"script":        failedRestartScript,
			})

			const want = "[123][][123456]"
			if got, log := p.shell(upScript+" "+shell.Line(tc.earlier, tc.fault), true); got != want {
				t.Errorf("got the rows %s, want %s\n%s", got, want, log)
			}
		})
	}
}
