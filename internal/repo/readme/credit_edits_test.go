package readme

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// creditEdit is a change that a user could make to the lock sample's handler.
type creditEdit struct {
	name    string
	failing string   // the sample's test that must fail, or "" if the edit is correct
	replace []string // pairs of old and new code
}

// These are parts of the handler, and replacements that several edits use.
const (
	acquireCall    = `a.locks.Acquire(waiting, "customer/"+req.Customer, 10*time.Second)`
	deferRelease   = `defer lease.Release(ctx)`
	readComment    = `// Only a consistent read`
	consistentRead = `, ConsistentRead: new(true)`
	writeCall      = `lease.Write(ctx, types.TransactWriteItem{Put: put})`
	returnWrite    = `return balance, ` + writeCall

	putInput = `&dynamodb.PutItemInput{TableName: put.TableName, Item: put.Item}`
	plainPut = `_, err = a.db.PutItem(ctx, ` + putInput + `)
		return balance, err`
	query = `found, err := a.db.Query(ctx, &dynamodb.QueryInput{
			TableName: &a.table, KeyConditionExpression: new("pk = :pk")` + consistentRead + `,
			ExpressionAttributeValues: map[string]types.AttributeValue{":pk": balanceKey(req.Customer)["pk"]},
		})
		if err != nil { return 0, err }
		balance = 0
		for _, item := range found.Items { balance, _ = parseBalance(item) }
		balance += req.Amount`
)

var creditEdits = []creditEdit{
	{"plain client", "TestStalledCaller", []string{returnWrite, plainPut}},
	{"check, then write", "TestStalledCaller", []string{returnWrite, `if err := lease.Err(); err != nil { return 0, err }
		` + plainPut}},
	{"plain client with the lease's context", "TestStalledCaller", []string{returnWrite, `ctx, cancel := lease.Context(ctx)
		defer cancel()
		` + plainPut}},
	{"ignored write error", "TestStalledCaller", []string{returnWrite, `_ = ` + writeCall + `
		return balance, nil`}},
	{"read before Acquire", "TestStalledCaller", []string{
		`waiting, stopWaiting :=`, `early, err := a.db.GetItem(ctx, &dynamodb.GetItemInput{TableName: &a.table, Key: balanceKey(req.Customer), ConsistentRead: new(true)})
		if err != nil { return 0, err }
		waiting, stopWaiting :=`,
		`balance, err := parseBalance`, `stored = early
		balance, err := parseBalance`,
	}},
	{"success if the lock is held", "TestStalledCaller", []string{acquireCall, strings.Replace(acquireCall, "Acquire", "TryAcquire", 1) + `
		if errors.Is(err, lockkit.ErrHeld) { return 0, nil }`}},
	{"nested lock", "TestStalledCaller", []string{readComment, `if _, err := ` + acquireCall + `; err != nil { return 0, err } //`}},
	{"eventually consistent read", "TestStaleRead", []string{consistentRead, ""}},
	{"eventually consistent query", "TestStaleRead", []string{`balance += req.Amount`, strings.Replace(query, consistentRead, "", 1)}},
	{"write in a goroutine", "TestFrozenProcess", []string{deferRelease, "", returnWrite, `go func() {
			ctx := context.WithoutCancel(ctx)
			defer lease.Release(ctx)
			_ = ` + writeCall + `
		}()
		return balance, nil`}},
	{"no release", "TestFrozenProcess", []string{deferRelease, ""}},

	{"long lease", "", []string{`10*time.Second`, `5*time.Minute`}},
	{"error if the holder is alive", "", []string{`10*time.Second`, `10*time.Second, lockkit.GiveUpWhenAlive()`}},
	{"second lock", "", []string{readComment, `other, err := a.locks.Acquire(waiting, "customer/bob", 10*time.Second)
		if err != nil { return 0, err }
		defer other.Release(ctx) //`}},
	{"consistent query", "", []string{`balance += req.Amount`, query}},
	{"own transaction", "", []string{returnWrite, `items := []types.TransactWriteItem{lease.ConditionCheck(), {Put: put}}
		_, err = a.db.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: items})
		return balance, err`}},
	{"mark before the read", "", []string{
		readComment, `guard := fence.Item{Resource: req.Customer, Token: lease.Token()}
		raise, _ := guard.Update(&dynamodb.UpdateItemInput{TableName: &a.table, Key: balanceKey(req.Customer)})
		if _, err := a.db.UpdateItem(ctx, raise); err != nil { return 0, err } //`,
		returnWrite, `guarded, _ := guard.Put(` + putInput + `)
		_, err = a.db.PutItem(ctx, guarded)
		return balance, err`,
	}},
	{"conditional write", "", []string{consistentRead, "", returnWrite, `in := ` + putInput + `
		in.ConditionExpression = new("attribute_not_exists(pk) OR balance = :old")
		in.ExpressionAttributeValues = map[string]types.AttributeValue{":old": &types.AttributeValueMemberN{Value: strconv.Itoa(balance - req.Amount)}}
		_, err = a.db.PutItem(ctx, in)
		return balance, err`}},
	{"atomic addition", "", []string{returnWrite, `_, err = a.db.UpdateItem(ctx, &dynamodb.UpdateItemInput{
			TableName: put.TableName, Key: balanceKey(req.Customer), UpdateExpression: new("ADD balance :n"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: strconv.Itoa(req.Amount)}},
		})
		return balance, err`}},
}

// editableCredit returns the lock sample with a handler that applies the edit named in $EDIT. Linking
// a program for each edit would be too slow.
func editableCredit(t *testing.T) string {
	t.Helper()
	source := readExample(t, creditExample)
	handler := regexp.MustCompile(`(?s)func \(a accounts\) credit\(.*?\n(.*?)\n}\n`).FindStringSubmatch(source)
	if handler == nil {
		t.Fatalf("%s has no method credit", creditExample)
	}
	original := handler[1]

	var cases strings.Builder
	for _, edit := range creditEdits {
		body := original
		for pair := range slices.Chunk(edit.replace, 2) {
			if !strings.Contains(body, pair[0]) {
				t.Fatalf("edit %q: the handler does not contain %s", edit.name, pair[0])
			}
			body = strings.Replace(body, pair[0], pair[1], 1)
		}
		fmt.Fprintf(&cases, "case %q:\n%s\n", edit.name, body)
	}

	return strings.NewReplacer(
		"import (", `import ("errors"; "github.com/solotick/solotick/lockkit/fence"`,
		original, `switch os.Getenv("EDIT") {`+"\n"+cases.String()+"}\n"+original,
	).Replace(source)
}

// check runs the sample's tests on the edited handler. It omits the testing guide's test, which runs in real time.
func (e creditEdit) check(t *testing.T, executable string) {
	t.Helper()
	test := exec.CommandContext(t.Context(), executable, "-test.skip=TestConcurrentCreditsAddUp")
	test.Env = []string{"EDIT=" + e.name, "AWS_EC2_METADATA_DISABLED=true"}
	out, err := test.CombinedOutput()

	switch {
	case strings.Contains(string(out), "panic: "):
		t.Errorf("the tests panicked, which hides their advice:\n%s", out)
	case e.failing == "" && err != nil:
		t.Errorf("the tests reject a correct handler: %v\n%s", err, out)
	case e.failing != "" && !strings.Contains(string(out), "--- FAIL: "+e.failing+" "):
		t.Errorf("%s accepts the mistake:\n%s", e.failing, out)
	}
}
