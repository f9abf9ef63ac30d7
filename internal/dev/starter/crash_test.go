//go:build starter

package starter

import "strings"

// These are parts of the generated crash test's output.
const (
	crashCase      = "the process dies after it"
	unwrittenCheck = "write this function"
)

// dueRows is a user's code. Two rows are due at the test's first tick, and one is due a year later.
const dueRows = `package main

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/solotick/solotick"
)

var allRows = []string{"a", "b", "later"}

var due = map[string]time.Time{
	"a":     time.Date(2000, 12, 31, 23, 58, 0, 0, time.UTC),
	"b":     time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC),
	"later": time.Date(2002, 1, 1, 0, 0, 0, 0, time.UTC),
}

func key(row string) solotick.Key {
	return solotick.Key{"pk": &types.AttributeValueMemberS{Value: row}}
}

func charges(item solotick.Key) string {
	if n, ok := item["charges"].(*types.AttributeValueMemberN); ok {
		return n.Value
	}
	return "0"
}

func increments(run *solotick.Run, rows ...string) (writes []types.TransactWriteItem) {
	since, tick, _ := run.Interval() // an error fails the run
	for _, row := range rows {
		if at := due[row]; at.After(since) && !at.After(tick) {
			writes = append(writes, types.TransactWriteItem{Update: &types.Update{
				TableName:                 new("rows"),
				Key:                       key(row),
				UpdateExpression:          new("ADD charges :one"),
				ExpressionAttributeValues: solotick.Key{":one": &types.AttributeValueMemberN{Value: "1"}},
			}})
		}
	}
	return writes
}
`

// clientHandlers has more of the user's code: handlers that use a DynamoDB client.
const clientHandlers = `package main

import (
	"context"
	"fmt"
	"os"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/solotick/solotick"
)

type biller struct{ db *dynamodb.Client }

func (b biller) work(ctx context.Context, run *solotick.Run) error {
	if os.Getenv("BUG") == "double-count" {
		return b.resetAndAdd(ctx, run)
	}
	return b.charge(ctx, run)
}

func (b biller) charge(ctx context.Context, run *solotick.Run) error {
	return solotick.Pages(ctx, run, func(ctx context.Context, cursor solotick.Key) ([]types.TransactWriteItem, solotick.Key, error) {
		page, err := b.db.Scan(ctx, &dynamodb.ScanInput{TableName: new("rows"), ExclusiveStartKey: cursor, Limit: new(int32(2))})
		if err != nil && os.Getenv("BUG") == "ignored-error" {
			return nil, nil, nil // looks like the last page
		}
		if err != nil {
			return nil, nil, err
		}

		var rows []string
		for _, item := range page.Items {
			rows = append(rows, item["pk"].(*types.AttributeValueMemberS).Value)
		}
		return increments(run, rows...), page.LastEvaluatedKey, nil
	})
}

// resetAndAdd survives a crash and a stall, but counts twice if the SDK repeats the ADD.
func (b biller) resetAndAdd(ctx context.Context, run *solotick.Run) error {
	for _, write := range increments(run, allRows...) {
		for n, update := range []string{"SET charges = :n, fence = :token", "ADD charges :n"} {
			_, err := b.db.UpdateItem(ctx, &dynamodb.UpdateItemInput{
				TableName:           new("rows"),
				Key:                 write.Update.Key,
				UpdateExpression:    &update,
				ConditionExpression: new("attribute_not_exists(fence) OR fence <= :token"),
				ExpressionAttributeValues: solotick.Key{
					":n":     &types.AttributeValueMemberN{Value: fmt.Sprint(n)},
					":token": &types.AttributeValueMemberN{Value: fmt.Sprint(run.Token())},
				},
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}
`

const setupBody = `
w.CreateTable("rows", "pk", "")
for row := range due {
	w.Put("rows", key(row))
}`

const checkBody = `
for row, want := range map[string]string{"a": "1", "b": "1", "later": "0"} {
	if got := charges(w.DB.Item("rows", key(row))); got != want {
		return errors.New(row + " has " + got + " charges")
	}
}
return nil`

func (u *user) enableCrashTest(file string) {
	u.Helper()
	u.replace(file, `t\.Skip\(.*`, "")
}

// checkCrashTest completes a job's generated test, which must then accept only a correct handler.
// It restores the job's files.
func (u *user) checkCrashTest(job string) {
	dir := "./functions/" + job
	handler, test := dir+"/main.go", dir+"/main_test.go"
	goTest := "go test -v " + dir
	defer u.save(handler, u.read(handler))
	defer u.save(test, u.read(test))

	u.enableCrashTest(test)
	u.wantFailure(goTest, unwrittenCheck)

	u.save(dir+"/rows.go", dueRows)
	defer u.sh("rm " + dir + "/rows.go")
	u.replace(test, `setup := .*`, "${0}"+setupBody)
	u.replace(test, `return errors\.New.*`, checkBody)
	u.wantFailure(goTest, "has 0 charges") // the handler is idle

	u.replace(handler, `slog\.InfoContext.*`, `if writes := increments(run, allRows...); len(writes) > 0 { return run.Write(ctx, writes...) }`)
	u.wantFailure(goTest, "has 2 charges")

	u.replace(handler, `run\.Write\(`, "run.Commit(")
	if out := u.sh(goTest); !strings.Contains(out, crashCase) {
		u.Error("the test does not crash the job")
	}

	u.save(dir+"/biller.go", clientHandlers)
	defer u.sh("rm " + dir + "/biller.go")
	u.replace(test, `return work .*`, "return biller{db}.work")
	u.sh(goTest)

	// Each of these bugs passes with one of the two retry settings.
	for _, bug := range []struct{ name, symptom, missedBy string }{
		{"ignored-error", "has 0 charges", "attempts=3"},
		{"double-count", "has 2 charges", "attempts=1"},
	} {
		out := u.wantFailure("BUG="+bug.name+" "+goTest, bug.symptom)
		if !strings.Contains(out, "PASS: TestACrashAtEachRequest/"+bug.missedBy+" ") {
			u.Errorf("%s does not pass with %s, so the other setting is untested", bug.name, bug.missedBy)
		}
	}
}
