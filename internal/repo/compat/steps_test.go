//go:build compat

package compat

// upgradeSteps are the changelog's steps from the latest release, as edits of that release's samples and
// of its recorded interface. A new release starts with an empty list.
var upgradeSteps = []step{
	{named: "SOLOTICK_LOCAL", files: "variables.json", old: `"SOLOTICK_LOCAL",`},
	{named: "`Shared`", files: "integration/samples/pending.go", old: "solotick.Loop[string]{", new: "solotick.Loop[string]{Shared: true,"},
	{named: "`Shared`", files: "integration/samples/staging.go", old: "solotick.Loop[string]{", new: "solotick.Loop[string]{Shared: true,"},
	{named: "`shared`", files: "examples/python/staging.py", old: "run.items(", new: "run.items(shared=True, "},
	{named: "--tick-event", files: "terminal.json", old: `"--tick-event",`},
	{named: "packages `control`", files: "documents.json", old: `"Pending"`, new: `"LastQueued"`},
	{named: "packages `control`", files: "documents.json", old: `"Rests"`, new: `"PauseInEffect"`},
	{named: "alertEmail", files: "internal/dev/starter/template/infra.go.tmpl", old: `alertEmail = ""`, new: `alertEmail = "you@example.com"`},
	{
		named: "with the ID `Alarms`", files: "docs/deploy.md", old: "cdk.NewDeployment(stack, &cdk.DeploymentProps{",
		new: `cdk.NewDeployment(stack, &cdk.DeploymentProps{Topic: awssns.NewTopic(stack, jsii.String("Alarms"), nil),`,
	},
	{named: "with the ID `Alarms`", files: "docs/deploy.md", old: `/awsdynamodb"`, new: `/awsdynamodb"; "github.com/aws/aws-cdk-go/awscdk/v2/awssns"`},

	interval("docs/jobs.md", "\trun.Count(\"periods\"", "return err"),
	interval("example_test.go", "\t\treturn exportOrders(ctx, run.Since", "return err"),
	interval("functions/nightly-report/report.go", "\tif run.Tick.IsZero() || run.Since", "return err"),
	interval("functions/nightly-report/report.go", "\treturn newSums(run.Since", "return sums{}, err"),
	interval("integration/samples/mail.go", "\terr := solotick.Items(", "return err"),
	interval("integration/samples/postgres.go", "\tsince, until := run.Since", "return err"),
	interval("integration/samples/today.go", "\tif day <= dueDay(run.Since", "return err"),
	{named: "run.Interval()", files: "internal/dev/starter/template/function.go.tmpl", old: `"since", run.Since, `},
	{named: "run.Interval()", files: "*.go", old: "run.Since", new: "start"},
	{named: "run.Interval()", files: "*/*/*.go", old: "run.Since", new: "start"},
	{named: "run.Interval()", files: "docs/jobs.md", old: "run.Since", new: "start"},
	{named: "NewRun", files: "lockkit/singleton/period/example_test.go", old: "&singleton.Run{ // in a handler, use its run\n\t\tSince: ", new: "singleton.NewRun("},
	{named: "NewRun", files: "lockkit/singleton/period/example_test.go", old: "Tick:  time.Date(2026, time.March, 30, 4, 0, 0, 0, time.UTC),\n\t}", new: "time.Date(2026, time.March, 30, 4, 0, 0, 0, time.UTC))"},

	{named: "SOLOTICK_CONTINUE_TAG", files: "variables.json", old: `"SOLOTICK_CONTINUE_TAG",`},
	{named: "SOLOTICK_READS_ALERT_AFTER", files: "variables.json", old: `"SOLOTICK_READS_ALERT_AFTER",`},
	{named: "with a `Bus`", files: constructExamples, old: `/awslambda"`, new: `/awslambda"; "github.com/aws/aws-cdk-go/awscdk/v2/awsevents"`},
	{named: "with a `Bus`", files: constructExamples, old: "\treport, err :=", new: `bus := awsevents.NewEventBus(stack, jsii.String("Bus"), nil); report, err :=`},
	{named: "with a `Bus`", files: constructExamples, old: "Locks:   locks,\n\t\tEntry", new: "Locks: locks, Bus: bus, Entry"},
	{named: "with a `Bus`", files: constructExamples, old: "Locks: locks, Jobs: jobs", new: "Locks: locks, Bus: bus, Jobs: jobs"},
	{named: "Per-job alarms are removed", files: constructExamples, old: "Output: 8 alarms", new: "Output: 2 alarms"},
}

const constructExamples = "infra/cdk/example_test.go"

// interval inserts the call that replaces run.Since before a statement.
func interval(file, before, onError string) step {
	call := "start, _, startErr := run.Interval()\nif err := startErr; err != nil {\n" + onError + "\n}\n"
	return step{named: "run.Interval()", files: file, old: before, new: call + before}
}
