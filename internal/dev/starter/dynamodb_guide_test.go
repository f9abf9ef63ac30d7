//go:build starter

package starter

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	dynamoPage   = "../../../docs/dynamodb.md"
	billingDir   = "functions/billing/"
	billingTable = "subscriptions"
)

// This test follows the guide. Each subtest restores the project.
func TestDynamoDBProject(t *testing.T) {
	u, _ := newDeveloper(t)
	if out := u.sh("{\n" + readme.Block(u, dynamoPage, "commands: create") + "\n} 2>&1"); strings.Count(out, `"would send"`) != 1 || strings.Contains(out, "skipped") {
		t.Error("want the sample's row in the log, and no skipped row")
	}
	u.subtest("sample", (*user).testSampleUnderUp)

	for _, name := range []string{"table.json", "items.json"} {
		u.save(billingDir+name, readme.Block(u, dynamoPage, "file: "+billingDir+name))
	}
	u.adaptJob(billingDir)
	u.wantItems(u.charge(), billedRows())
	u.save(billingDir+"call_test.go", readme.Block(u, dynamoPage, "file: "+billingDir+"call_test.go"))
	u.follow(dynamoPage, "test")
	u.removeAll(billingDir + "call_test.go")

	u.subtest("mistakes", func(u *user) { u.testVariants("billing", billingVariants(), "-test.failfast") })
	u.subtest("records", (*user).recordCharges)
	u.subtest("second job", (*user).addReminder)
}

// testSampleUnderUp tests the unedited samples of two jobs, in a shell whose variables mark a local run.
func (u *user) testSampleUnderUp() {
	u.follow(dynamoPage, "second job")
	defer u.removeReminder()
	u.sh("solotick up --off all -- go test -vet=off ./functions/...")
}

func (u *user) removeReminder() {
	u.removeAll("functions/remind", "jobs/remind.go", "jobs/remind_test.go", tableFile("remind"))
}

// paste replaces the match of a regular expression with a block of the guide.
func (u *user) paste(path, pattern, block string) {
	u.Helper()
	u.mustReplace(path, pattern, strings.ReplaceAll(readme.Block(u, dynamoPage, "edit: "+block), "$", "$$"))
}

// adaptJob makes the guide's edits in a job's directory.
func (u *user) adaptJob(dir string) {
	u.paste(dir+"work.go", `(?ms)^type Row .*?^}`, "row")
	u.paste(dir+"work.go", `\toutbox := .*`, "outbox")
	u.paste(dir+"work.go", `(?ms)^func mark\(.*?^}`, "mark")
	u.paste(dir+"main.go", `(?ms)^func call\(.*?^}`, "call")
	u.mustReplace(dir+"main.go", `"log/slog"`, `$0; "encoding/json"; "net/http"; "net/url"; "os"; "strconv"; "strings"; "time"; "github.com/solotick/solotick/secret"`)
	u.paste(dir+"main_test.go", `(?ms)^func newRow\(.*?^func cancel\(.*?^}`, "test")
}

// paymentAPI first limits the rate, and declines the customer bob.
type paymentAPI struct {
	mu      sync.Mutex
	limited bool
	charges []string
}

func (p *paymentAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.limited {
		p.limited = true
		w.WriteHeader(http.StatusTooManyRequests)
		return
	}

	p.charges = append(p.charges, fmt.Sprint(r.Header.Get("Authorization"), " ", r.Header.Get("Idempotency-Key"), " ", r.FormValue("cents")))
	if r.FormValue("customer") == "CUST#bob" {
		w.WriteHeader(http.StatusPaymentRequired)
		return
	}
	fmt.Fprint(w, `{"id": "ch_1"}`)
}

// seededDynamoDB returns the project's table and rows. Unlike the table of solotick invoke, it outlasts that command.
func (u *user) seededDynamoDB() *dynamotest.DB {
	u.Helper()
	definition, err := schema.Read([]byte(u.read(billingDir + "table.json")))
	u.must(err)
	items, err := definition.Items([]byte(u.read(billingDir+"items.json")), "items.json")
	u.must(err)

	db := dynamotest.New()
	_, err = db.Client().CreateTable(u.Context(), &definition.Tables[0])
	u.must(err)
	u.must(items.Put(db, billingTable))
	return db
}

// invoke runs the guide's first charges with another job's name, and returns the API's calls and the table's rows.
func (u *user) invoke(job string) (charges []string, rows map[string]object) {
	u.Helper()
	var api paymentAPI
	server := httptest.NewServer(&api)
	defer server.Close()

	db := u.seededDynamoDB()
	session := user{T: u.T, dir: u.dir, env: slices.Clip(u.env)}
	session.useExternalDynamoDB(db)
	session.sh(strings.NewReplacer("=URL", "="+server.URL, "billing", job).Replace(readme.Block(u, dynamoPage, "commands: charge")))

	out, err := db.Client().Scan(u.Context(), &dynamodb.ScanInput{TableName: new(billingTable)})
	u.must(err)
	var items []object
	u.must(attributevalue.UnmarshalListOfMaps(out.Items, &items))
	rows = map[string]object{}
	for _, item := range items {
		rows[fmt.Sprint(item["PK"], " ", item["SK"])] = item
	}

	api.mu.Lock()
	defer api.mu.Unlock()
	return api.charges, rows
}

func (u *user) charge() map[string]object {
	u.Helper()
	charges, rows := u.invoke("billing")
	want := []string{"Bearer test-key billing/CUST#bob/SUB#2/2026-01-15T00:00:00Z 500", "Bearer test-key billing/CUST#ada/SUB#1/2026-01-31T00:00:00Z 900"}
	if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(charges)), want) {
		u.Errorf("the API got %q, want %q", charges, want)
	}
	return rows
}

// billedRows returns some attributes of the guide's rows after their first charges.
func billedRows() map[string]object {
	return map[string]object{
		"CUST#ada SUB#1": {"GSI1PK": "DUE", "GSI1SK": "2026-02-28#1", "status": "active", "result": "ch_1", "sending": nil},
		"CUST#bob SUB#2": {"GSI1PK": nil, "status": "past_due", "result": "declined", "sending": nil},
	}
}

// wantItems compares only the wanted attributes, in which nil means absent.
func (u *user) wantItems(got, want map[string]object) {
	u.Helper()
	if len(got) != len(want) {
		u.Errorf("got the rows %q, want %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
	for key, attributes := range want {
		for name, value := range attributes {
			if got[key][name] != value {
				u.Errorf("row %s has %s = %v, want %v", key, name, got[key][name], value)
			}
		}
	}
}

func (u *user) recordCharges() {
	const work = billingDir + "work.go"
	u.edit(work, `j\.send\)\n}\n`, "j.sendAndRecord)\n}\n\nRECORD\n")
	u.paste(work, "RECORD", "record")
	u.mustReplace(work, `"fmt"`, `$0; "github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"`)

	want := billedRows()
	want["CUST#ada CHARGE#2026-01-31#1"] = object{"result": "ch_1", "cents": 900.0}
	want["CUST#bob CHARGE#2026-01-15#2"] = object{"result": "declined", "cents": 500.0}
	u.wantItems(u.charge(), want)
	u.sh("go test -vet=off ./" + billingDir)
}

// addReminder adds a job whose rows are separate items, and get a single message.
func (u *user) addReminder() {
	const dir = "functions/remind/"
	u.follow(dynamoPage, "second job")
	defer u.removeReminder()

	u.adaptJob(dir)
	u.mustReplace(dir+"work.go", `"DUE"`, `"REMIND"`)
	u.mustReplace(dir+"work.go", `row\.Due = nextMonth.*`, `row.Queue = ""`)
	u.mustReplace(dir+"main_test.go", `"DUE"`, `"REMIND"`)
	u.mustReplace(dir+"main_test.go", `(dates := \[\]string\{"[^"]+").*`, "${1}}")
	u.edit(billingDir+"items.json", `\[`, `[{"PK": "CUST#ada", "SK": "REMINDER", "GSI1PK": "REMIND", "GSI1SK": "2026-01-28"},`)

	calls, rows := u.invoke("remind")
	if len(calls) != 1 {
		u.Errorf("the API got %q, want only the reminder", calls)
	}
	u.wantItems(rows, map[string]object{
		"CUST#ada REMINDER": {"GSI1PK": nil, "result": "ch_1"},
		"CUST#ada SUB#1":    {"GSI1SK": "2026-01-31#1", "result": nil},
		"CUST#bob SUB#2":    {"GSI1SK": "2026-01-15#2", "result": nil},
	})
	u.sh("go test -vet=off ./" + dir)
}

func billingVariants() []variant {
	const (
		job, work = "billing", "work.go"
		call      = `row\.Result, err = j\.Call\(ctx, \*row, idempotencyKey\)`
		callsWith = "row.Result, err = j.Call(ctx, *row, "
		next      = `nextMonth\(row\.Due, row\.Day\)`
		oneKey    = "want one key for each"
		wrongDate = "wrong next date"
		undone    = "the canceled row has changed"
		putRow    = `item, _ := attributevalue.MarshalMap(row); j.DB.PutItem(ctx, &dynamodb.PutItemInput{TableName: &j.Table, Item: item})`
		parseDue  = `due, _ := time.Parse(time.DateOnly, row.Due[:10]); row.Due = `
	)
	return []variant{
		{"concurrent", job, work, `Mark: mark`, "${0}, Concurrency: 10", ""},
		{"random key", job, work, call, callsWith + "time.Now().String())", oneKey},
		{"constant key", job, work, call, callsWith + `"key")`, oneKey},
		{"key without the date", job, work, call, callsWith + "row.PK)", oneKey},
		{"key without the row", job, work, call, callsWith + "row.Due[:7])", "each call needs one record"},
		{"failure ignored", job, work, call, "${0}; err = nil", "after a timeout"},
		{"failure skipped", job, work, call, "${0}; err = solotick.Skip(err)", "after a timeout"},
		{"result not recorded", job, work, call, "_, err = j.Call(ctx, *row, idempotencyKey)", "after a timeout"},
		{"stale row written back", job, work, `(?s)"fmt"(.*` + call + ")", `"fmt"; "github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"${1}; ` + putRow, wrongDate},
		{"Canceled ignored", job, work, `dynamo\.Canceled\(ctx\)`, "false", "check dynamo.Canceled"},
		{"call not looked up", job, work, `j\.LookUp\(.*\)`, `"", error(nil)`, "each call needs one record"},
		{"failure of the lookup ignored", job, work, `if result != ""`, "err = nil; ${0}", "each call needs one record"},
		{"status set by the lookup", job, work, `row\.Result = result`, `${0}; row.Status = "past_due"`, undone},
		{"February skipped", job, work, `row\.Due = ` + next, parseDue + `due.AddDate(0, 1, 0).Format(time.DateOnly) + "#1"`, wrongDate},
		{"billing day drifts", job, work, `row\.Due = ` + next, parseDue + "nextMonth(row.Due, due.Day())", wrongDate},
		{"next date from the clock", job, work, next, `nextMonth(time.Now().Format(time.DateOnly)+"#1", row.Day)`, wrongDate},
		{"wrong Pending", job, work, `"DUE"`, `"due"`, oneKey},
		{"cancel stays in the index", job, variantTests, ` REMOVE GSI1PK`, "", undone},
		{"cancel has a condition", job, variantTests, `Key: key,`, `${0} ConditionExpression: new("attribute_not_exists(sending)"),`, "must always succeed"},
	}
}

// This test follows the guide's steps for a deployment, until the synthesis.
func TestLaterStepsWithDynamoDB(t *testing.T) {
	u, _ := newDeveloper(t)
	u.sh(readme.Commands(u, dynamoPage, "create")[0])
	u.follow(dynamoPage, "second job")
	u.save(billingDir+"table.json", readme.Block(u, dynamoPage, "file: "+billingDir+"table.json"))
	u.setAlertEmail()
	u.wantFailure(synth, "set BILLING_ROWS_TABLE")

	u.mustReplace("jobs/billing.go", `FinishWithin: `, `Variables: "PAY_URL", $0`)
	u.paste(appFile, `\t\tEnvironment: .*\n.*Secrets: .*`, "stage")
	u.paste(appFile, `(?ms)^var readers .*?^}`, "readers")
	existing := u.synthesizeBilling()
	if got := strings.Count(existing.text, "secretsmanager:GetSecretValue"); got != 1 {
		t.Errorf("%d roles can read the secret, want 1", got)
	}
	if len(existing.tables) > 0 {
		t.Errorf("the stack defines an existing table: %s", existing.tables)
	}
	for _, statement := range existing.grants {
		if !strings.Contains(statement, `table/subscriptions"`) || !strings.Contains(statement, "table/subscriptions/index/*") {
			t.Errorf("want a grant on the table and its indexes: %s", statement)
		}
	}

	u.mustReplace(appFile, `"subscriptions"`, `"new"`)
	created := strings.Join(u.synthesizeBilling().tables, "")
	for _, want := range []string{
		`"KeySchema":[{"AttributeName":"PK","KeyType":"HASH"},{"AttributeName":"SK","KeyType":"RANGE"}]`,
		`{"IndexName":"GSI1","KeySchema":[{"AttributeName":"GSI1PK","KeyType":"HASH"},{"AttributeName":"GSI1SK","KeyType":"RANGE"}],"Projection":{"ProjectionType":"KEYS_ONLY"}}`,
		`{"IndexName":"sending","KeySchema":[{"AttributeName":"sending","KeyType":"HASH"}]`,
	} {
		if !strings.Contains(created, want) {
			t.Errorf("the new table lacks %s:\n%s", want, created)
		}
	}
}

// billingStack has the JSON of a template, and of its parts that concern the jobs' table.
type billingStack struct {
	text           string
	tables, grants []string
}

// synthesizeBilling also checks that both jobs get only the outbox's actions.
func (u *user) synthesizeBilling() billingStack {
	u.Helper()
	u.sh(synth)
	stack := billingStack{text: u.read("infra/cdk.out/billing.template.json")}
	var template struct {
		Resources map[string]struct{ Properties json.RawMessage }
	}
	u.must(json.Unmarshal([]byte(stack.text), &template))

	for id, resource := range template.Resources {
		if strings.HasPrefix(id, "BillingTable") {
			stack.tables = append(stack.tables, u.json(resource.Properties))
		}

		var policy struct{ PolicyDocument struct{ Statement []object } }
		_ = json.Unmarshal(resource.Properties, &policy) // other resources have no statements
		for _, s := range policy.PolicyDocument.Statement {
			if on := u.json(s["Resource"]); !strings.Contains(on, "table/subscriptions") && !strings.Contains(on, "BillingTable") {
				continue
			}
			stack.grants = append(stack.grants, u.json(s))
			if got := u.json(s["Action"]); got != `["dynamodb:DescribeTable","dynamodb:Query","dynamodb:Scan","dynamodb:UpdateItem"]` {
				u.Errorf("%s allows %s", id, got)
			}
		}
	}

	if len(stack.grants) != 2 {
		u.Errorf("got %d grants on the table, want one for each job: %s", len(stack.grants), stack.grants)
	}
	return stack
}
