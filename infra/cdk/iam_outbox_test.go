//go:build iam

package cdk_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	gotemplate "text/template"

	"github.com/solotick/solotick/internal/repo/access"
	"github.com/solotick/solotick/internal/repo/readme"
)

// tableApp completes the generated table file. Its function has no other grant, and each stack is named after the value
// of the table's variable.
const tableApp = `
var jobs struct{ Bill struct{ Name string } }

func main() {
	app := awscdk.NewApp(nil)
	for _, name := range []string{"new", "existing"} {
		stack := awscdk.NewStack(app, &name, nil)
		function := awslambda.NewFunction(stack, new("Bill"), &awslambda.FunctionProps{
			Runtime: awslambda.Runtime_NODEJS_LATEST(), Handler: new("index.handler"), Code: awslambda.Code_FromInline(new("//")),
		})
		deployment := &cdk.Deployment{Jobs: map[string]*cdk.SingletonJob{jobs.Bill.Name: {Function: function}}}
		addBillTable(stack, cdk.DeploymentProps{Environment: map[string]string{"ROWS_TABLE": name}}, deployment)
	}
	app.Synth(nil)
	jsii.Close()
}
`

// The policy of `solotick new bill --dynamodb due` must allow what package dynamo requests, and nothing else.
func TestIAMOfDynamoDBJob(t *testing.T) {
	recorded := outboxRequests(t)
	assembly := synthesizeTableApp(t)

	for stack, table := range map[string]string{"new": access.ARN("unused", "BillTable.Arn"), "existing": access.ARN("dynamodb", "table/existing")} {
		t.Run(stack, func(t *testing.T) {
			documents := tablePolicy(t, assembly, stack, table)
			policies := map[string][]json.RawMessage{"bill": documents}
			request := func(action, resource string) access.Request {
				resource = strings.Replace(resource, "table", rowsARN, 1)
				return access.Request{Role: "bill", Action: action, Resource: resource}
			}

			var allowed, denied []access.Request
			for _, r := range recorded {
				allowed = append(allowed, request(r.Action, r.Resource))
				denied = append(denied, request(r.Action, strings.Replace(r.Resource, "table", "table-2", 1)))
			}
			wantDecision(t, "Allowed", policies, allowed)
			wantDecision(t, "ImplicitlyDenied", policies, denied)

			for _, action := range grantedActions(t, documents) {
				if !slices.ContainsFunc(recorded, func(r access.Request) bool { return r.Action == action }) {
					t.Errorf("no request of package dynamo needs %s: remove the grant", action)
				}
			}
		})
	}
}

var rowsARN = access.ARN("dynamodb", "table/rows")

// tablePolicy returns the function's policy documents, with [rowsARN] instead of the table's ARN.
func tablePolicy(t *testing.T, assembly, stack, table string) []json.RawMessage {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(assembly, stack+".template.json"))
	if err != nil {
		t.Fatal(err)
	}
	var template map[string]any
	if err := json.Unmarshal(text, &template); err != nil {
		t.Fatal(err)
	}

	documents := policiesOf(t, template, map[string]string{"bill": "BillServiceRoleDefaultPolicy"})["bill"]
	for i, document := range documents {
		documents[i] = json.RawMessage(strings.ReplaceAll(string(document), table, rowsARN))
	}
	return documents
}

// outboxRequests returns the distinct requests of package dynamo's tests. Each resource starts with "table".
func outboxRequests(t *testing.T) (all []access.Request) {
	t.Helper()
	tests := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-short", "-skip", "EveryFault", "-requests")
	tests.Dir = "../../dynamo"
	out, err := tests.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	lines := regexp.MustCompile(`(?m)^request \w+ \S+$`).FindAllString(string(out), -1)
	slices.Sort(lines)
	for _, line := range slices.Compact(lines) {
		fields := strings.Fields(line)
		all = append(all, access.Request{Action: "dynamodb:" + fields[1], Resource: fields[2]})
	}
	return all
}

// synthesizeTableApp returns the output directory of [tableApp].
func synthesizeTableApp(t *testing.T) string {
	t.Helper()
	render := func(name string) string {
		table := map[string]any{"JobList": "jobsOfBillTable", "Variable": "ROWS_TABLE", "File": "table.json", "LocalName": "rows"}
		var text strings.Builder
		generator := gotemplate.Must(gotemplate.ParseFiles("../../internal/dev/starter/template/" + name)).Option("missingkey=error")
		if err := generator.Execute(&text, map[string]any{"Module": "bill", "Name": "bill", "Variable": "Bill", "Table": table}); err != nil {
			t.Fatal(err)
		}
		return text.String()
	}

	project := t.TempDir()
	if err := os.WriteFile(filepath.Join(project, "table.json"), []byte(render("dynamo_table.json.tmpl")), 0o600); err != nil {
		t.Fatal(err)
	}
	infra := filepath.Join(project, "infra")
	if err := os.Mkdir(infra, 0o700); err != nil {
		t.Fatal(err)
	}

	const imports = `"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"; "github.com/aws/jsii-runtime-go"`
	source := strings.Replace(render("dynamo_infra.go.tmpl"), `"bill/jobs"`, imports, 1) + tableApp
	app := exec.CommandContext(t.Context(), readme.Build(t, "..", source))
	app.Dir = infra
	app.Env = append(os.Environ(), "CDK_OUTDIR="+infra)
	if out, err := app.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return infra
}
