//go:build adoption

package adoption

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
)

// TestMigration follows the steps in infra/template/README.md, and redelivers the last tick after each.
func TestMigration(t *testing.T) {
	a := newAccount(t)
	file := filepath.Join(a.dir, "runs")
	template, parameters := a.deployNamedJob(file)
	last := time.Now().UTC().Add(-10 * time.Minute).Format(time.RFC3339)
	want := last + " since None\n"
	deliver := func(tick string, fails bool) {
		t.Helper()
		a.invoke("report", map[string]string{"tick": tick, "execution_id": "1", "attempt": "1", "file": file}, fails)
		if got := read(t, file); got != want {
			t.Fatalf("got runs:\n%swant:\n%s", got, want)
		}
	}
	deliver(last, false)

	a.install() // step 1
	deliver(last, false)

	parameters["Disabled"] = "true" // steps 2 and 3
	a.deployStack("old", template, parameters)
	a.want(0, "--stack old status --json", `"idle"`, last)
	a.want(0, "--stack old pause report --reason migration")
	deliver(last, false)

	const layer, policy = `Layers: ["{{resolve:ssm:/solotick/layer}}"]`, `Policies: ["{{resolve:ssm:/solotick/policy}}"]`
	const variables = `Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, SOLOTICK_SPEC: '%s'}}`
	a.deployReport(layer, policy, fmt.Sprintf(variables, `{"maxAge": "1m"}`)) // step 4
	deliver(last, true)

	a.want(2, "progress report --skip --tick "+last+" --from-stack old --reason migration --yes")
	a.want(2, "progress report --start-from report --from-stack missing --reason migration --yes")
	a.want(0, "progress report --start-from report --from-stack old --reason migration --yes") // step 5
	deliver(last, true)

	a.deleteStack("old") // step 6
	deliver(last, true)

	a.deployReport(layer, policy, fmt.Sprintf(variables, `{"policy": "skip_when_alive", "maxAge": "6h"}`), // step 7
		"EventInvokeConfig: {MaximumRetryAttempts: 0}",
		fmt.Sprintf(`Events: {Tick: {Type: ScheduleV2, Properties: {ScheduleExpression: rate(1 minute), Input: '{"tick": "<aws.scheduler.scheduled-time>", "file": %q}'}}}`, file))
	deliver(last, false)

	for deadline := time.Now().Add(3 * time.Minute); read(t, file) == want; time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			t.Fatal("the new schedule did not run the handler")
		}
	}
	next, _, _ := strings.Cut(strings.TrimPrefix(read(t, file), want), " ")
	want += next + " since " + last + "\n"
	deliver(next, false)
	deliver(last, false)
	a.want(0, "scan report --json", `"state": "job"`)
	if strings.Contains(a.solotick(0, "status", "report", "--json"), `"from"`) {
		t.Error("the migration left a gap")
	}
}

// deployNamedJob deploys the function with the per-function template, as the stack "old".
func (a account) deployNamedJob(file string) (template string, parameters map[string]string) {
	a.Helper()
	layer, observer := a.artifacts()
	a.upload(layer, observer)
	a.deployReport()
	function, err := lambda.NewFromConfig(a.cfg).GetFunctionConfiguration(a.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: aws.String("report")})
	a.check(err)
	template, parameters = read(a.T, "../../infra/template/solotick.template.json"), map[string]string{
		"FunctionName": "report", "RoleName": path.Base(*function.Role), "JobName": "report", "Schedule": "rate(1 hour)", "Timeout": "60",
		"Event": fmt.Sprintf(`"file": %q`, file), "CodeBucket": bucket, "LayerKey": layer, "ObserverKey": observer,
	}
	outputs := a.deployStack("old", template, parameters)
	a.deployReport(`Layers: ["`+outputs["Layer"]+`"]`, "Environment: {Variables: "+outputs["Variables"]+"}")
	parameters["Disabled"] = "false"
	a.deployStack("old", template, parameters)
	return template, parameters
}

func (a account) deployReport(properties ...string) {
	a.Helper()
	const indent = "      "
	a.deployStack("report", read(a.T, "testdata/migration.yaml")+indent+strings.Join(properties, "\n"+indent), nil)
}
