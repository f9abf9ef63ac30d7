//go:build runtimes

package runtimes

import "testing"

// The handler fails at the page that the file "failing" names.
const twoPagesHandler = `from pathlib import Path
import solotick

def handler(event, context):
    def page(cursor):
        name = f"{event['time'][11:13]}/{cursor or 1}"
        if Path("failing").read_text().strip() == name:
            raise ConnectionError("the database is down")
        with open("pages", "a") as pages:
            pages.write(name + " ")
        return [], None if cursor else 2

    return solotick.current().pages(page)
`

// 04:00 fails before its first checkpoint, and 05:00 after one.
const twoFailedTicks = `echo 04/1 >failing
solotick run Job --tick 2025-01-01T03:00:00Z
solotick run Job --tick 2025-01-01T04:00:00Z
echo 05/2 >failing
solotick run Job --tick 2025-01-01T05:00:00Z
echo >failing
`

func TestRunDoesTickThatNewerTickDisplaces(t *testing.T) {
	t.Parallel()
	const both = "solotick run Job --from 2025-01-01T04:00:00Z --to 2025-01-01T05:00:00Z"
	for name, repair := range map[string]string{
		"forced":          both + " --force --yes",
		"printed command": "! " + both + ` --yes 2>errors && eval "$(tail -n 1 errors)"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSAMProject(t, map[string]string{
				"template.yaml": samFunction(`Events: {Hourly: {Type: Schedule, Properties: {Schedule: "cron(0 * * * ? *)"}}}`),
				"app.py":        twoPagesHandler,
				"script":        twoFailedTicks + repair,
			})
			out, log := p.shell(upScript, true)

			const want = "03/1 03/2 05/1 05/2 04/1 04/2"
			if got, _ := p.shell("cat pages", true); got != want {
				t.Errorf("got the pages %s, want %s\n%s\n%s", got, want, out, log)
			}
		})
	}
}
