//go:build runtimes

package runtimes

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/integration/periods"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/sequence"
)

// useRecipe prepares a project, with the settings that the daily and monthly recipes require.
func (j *clientJob) useRecipe() {
	j.useProject()
	j.spec.ExpectedInterval = 0
	j.spec.FinishWithin = 6 * time.Hour
}

// deliverToEdited delivers ticks to a copy of a module, in which one text is replaced.
func (j *clientJob) deliverToEdited(module, text, replacement string, env ...string) sequence.Deliver {
	source, err := os.ReadFile(filepath.Join(j.project, module+j.language.suffix))
	j.must(err)
	j.addModule("edited", string(source), text, replacement)
	return j.deliverTo("edited", env...)
}

func (j *clientJob) startReports() (api *periods.Reports, variable string) {
	api = new(periods.Reports)
	server := httptest.NewServer(api)
	j.Cleanup(server.Close)
	return api, "MAIL_URL=" + server.URL
}

// Sample: examples/python/daily.py.
// Sample: examples/node/daily.mjs.
func TestDailyRecipeSendsEachDayOnce(t *testing.T) {
	t.Parallel()
	for _, story := range periods.Days() {
		t.Run(story.Zone, func(t *testing.T) {
			t.Parallel()
			forEachClient(t, func(j *clientJob) {
				j.useRecipe()
				api, url := j.startReports()
				j.must(story.Run(j.deliverToEdited("daily", "Europe/Berlin", story.Zone, url, "FIRST_DAY="+story.First), api.Check))
			})
		})
	}
}

// Sample: examples/python/monthly.py.
func TestMonthlyRecipeBillsEachMonthOnce(t *testing.T) {
	t.Parallel()
	for _, story := range periods.Months() {
		t.Run(story.Zone, func(t *testing.T) {
			t.Parallel()
			j := newClientJob(t, sdks(t)[0])
			j.useRecipe()
			fees := periods.NewFees(t, j.Client())
			j.must(story.Run(j.deliverToEdited("monthly", "Europe/Berlin", story.Zone, "FIRST_MONTH="+story.First), fees.Check))
		})
	}
}

// The process dies after the API has accepted the second of four reports.
func TestDailyRecipeResumesAfterKill(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		kill := j.pick("\n    if day.key == '2025-03-29': os.kill(os.getpid(), 9)", `if (day.key === "2025-03-29") process.kill(process.pid, 9);`)
		j.wantKilled(j.interruptDailyRecipe(kill, "2025-03-29"))
	})
}

// A commit in the first of four periods would complete the tick, so no run would send the other reports.
func TestDailyRecipeLosesNoDayAfterEarlyCommit(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		commit := j.pick("\n    solotick.current().commit()", "await (await current()).commit();")
		if err := j.interruptDailyRecipe(commit, "2025-03-28"); err == nil {
			j.Error("the run with a commit succeeded")
		}
	})
}

// interruptDailyRecipe runs a tick of four days with extra code after each report, and returns that run's error.
// The run must send the reports through lastSent, and the unedited recipe must then send the remaining reports.
func (j *clientJob) interruptDailyRecipe(code, lastSent string) error {
	j.Helper()
	j.useRecipe()
	api, url := j.startReports()
	story := periods.Days()[0]
	env := []string{url, "FIRST_DAY=" + story.First}
	const tick = "2025-04-01T02:00:00Z"

	sent := j.pick(".close()", "await response.text();")
	err := periods.Tick(j.deliverToEdited("daily", sent, sent+code, env...), tick)
	j.must(api.Check(story.Through(lastSent), 0))

	j.must(periods.Tick(j.deliverTo("daily", env...), tick))
	j.must(api.Check(story.Through("2025-03-31"), 1))
	return err
}

// The process dies in the second page of four months.
func TestMonthlyRecipeResumesAfterKill(t *testing.T) {
	t.Parallel()
	j := newClientJob(t, sdks(t)[0])
	j.useRecipe()
	fees := periods.NewFees(t, j.Client())
	story := periods.Months()[0]
	first := "FIRST_MONTH=" + story.First
	const tick = "2024-03-01T03:00:00Z"

	j.wantKilled(periods.Tick(j.deliverToEdited("monthly", "writes = ", "cursor and os.kill(os.getpid(), 9); writes = ", first), tick))

	j.must(periods.Tick(j.deliverTo("monthly", first), tick))
	j.must(fees.Check(story.Through("2024-02"), 0))
}

func (j *clientJob) wantKilled(err error) {
	j.Helper()
	if err == nil || !strings.Contains(err.Error(), "killed") {
		j.Fatalf("got the error %v, want a killed process", err)
	}
}

// wantRejected calls a module's handler in a run, and checks the error that the handler prints.
func (j *clientJob) wantRejected(module, variable, text string) {
	j.Helper()
	j.addModule("caught", fmt.Sprintf(j.pick(
		"import %[1]s\ndef handler(*args):\n    try: %[1]s.handler(*args)\n    except ValueError as error: print(error); raise SystemExit(1)",
		`import * as recipe from "./%s.mjs"; export const handler = () => recipe.handler().catch((error) => { console.log(error.message); process.exitCode = 1; });`,
	), module))

	if _, out, _ := j.run("caught", j.environ(variable)...); !strings.Contains(out, text) {
		j.Errorf("%s: got the error %q, want one with %s", variable, out, text)
	}
}

func TestDailyRecipeRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.useProject()
		j.wantRejected("daily", "UNRELATED=", "invalid first day "+j.pick("None", "undefined"))
		for _, first := range []string{"YYYY-MM-DD", "2025-3-28", "2025-02-30", "2025-03"} {
			j.wantRejected("daily", "FIRST_DAY="+first, fmt.Sprintf("invalid first day %q", first))
		}

		j.tick = time.Time{}
		j.wantRejected("daily", "FIRST_DAY=2025-03-28", "needs a tick")
	})
}

func TestMonthlyRecipeRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	j := newClientJob(t, sdks(t)[0])
	j.useRecipe()
	j.tick = time.Date(2024, 3, 1, 3, 0, 0, 0, time.UTC)
	fees := periods.NewFees(t, j.Client())

	j.wantRejected("monthly", "UNRELATED=", "invalid first month None")
	j.wantRejected("monthly", "FIRST_MONTH=2023-13", `invalid first month "2023-13"`)
	j.wantRejected("monthly", "FIRST_MONTH=2015-11", "cannot bill 100 months")
	for _, attribute := range []string{"firstMonth", "lastMonth", "price"} {
		fees.Corrupt(attribute, "2024-02-15")
		j.wantRejected("monthly", "FIRST_MONTH=2023-11", "invalid "+attribute+" of customer joins")
	}
}

// The wrapper and the CLI choose the intervals here. The first one has no start, but a rerun's has.
// A local run ignores SOLOTICK_FIRST_RUN_BY.
func TestDailyRecipeCatchesUpAsAdoptedFunction(t *testing.T) {
	t.Parallel()
	const template = `Transform: AWS::Serverless-2016-10-31
Resources:
  report:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: %s
      Handler: daily.handler
      CodeUri: .
      Timeout: 120
      Tags: {"solotick:continue": "true"}
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, SOLOTICK_SPEC: '{"finishWithin": "6h"}', SOLOTICK_FIRST_RUN_BY: "2025-01-01"}}
      Events:
        Nightly: {Type: ScheduleV2, Properties: {ScheduleExpression: "cron(0 4 * * ? *)", ScheduleExpressionTimezone: Europe/Berlin}}
`
	forEachClient(t, func(j *clientJob) {
		api, url := j.startReports()
		story := periods.Days()[0]
		file := "daily" + j.language.suffix
		p := newSAMProject(j.T, map[string]string{
			"template.yaml": fmt.Sprintf(template, j.pick("python3.13", "nodejs22.x")),
			file:            exampleFile(j.T, j.pick("python/", "node/")+file),
			".env":          "SOLOTICK_FIRST_RUN_BY=2025-01-01\n",
			"ticks.sh": `
				solotick run report --tick "2025-04-03 04:00"
				solotick run report --tick "2025-04-07 04:00"
				solotick run report --tick "2025-04-05 04:00" --force --yes`,
		})

		p.shell(shell.Line("solotick", "up", "--listen", "127.0.0.1:0", "--off", "all", "--env", url, "--env", "FIRST_DAY="+story.First, "--", "sh", "-e", "ticks.sh"), true)
		j.must(api.Check(story.Through("2025-04-06"), 1))
	})
}
