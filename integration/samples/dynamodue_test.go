package samples

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/dev/starter/kinds/dynamodue"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Sample: internal/dev/starter/kinds/dynamodue/work.go.
func TestDynamoDBDueCallsOnceForEachRow(t *testing.T) {
	const name = "rows"
	var table dynamodb.CreateTableInput
	definition := read(t, root+"internal/dev/starter/template/dynamo_table.json.tmpl")
	must(t, json.Unmarshal([]byte(strings.Replace(definition, "{{.Table.LocalName}}", name, 1)), &table))

	singletontest.Test(t, func(w *singletontest.World) {
		_, err := w.Client().CreateTable(w.T.Context(), &table)
		must(w.T, err)

		insert := func(id int, due time.Time) {
			row := dynamodue.Row{ID: strconv.Itoa(id), Status: "pending", Due: due.UTC().Format("2006-01-02T15:04:05.000Z"), Day: due.UTC().Day()}
			item, err := attributevalue.MarshalMap(row)
			must(w.T, err)
			w.Put(name, item)
		}

		var called []int
		call := func(_ context.Context, row dynamodue.Row, _ string) (string, error) {
			id, err := strconv.Atoi(row.ID)
			called = append(called, id)
			return "paid", err
		}
		program := func(p *singletontest.Process) singleton.Work {
			return dynamodue.Job{DB: p.Client(), Table: name, Call: call}.Work
		}

		must(w.T, sequence.Run(sequence.Sample{
			Schedule: everyHour,
			Deliver:  sequence.InWorld(w, unbounded, program),
			Rows:     sequence.Rows{Insert: insert},
			Check:    func(s sequence.State) error { return s.CheckRows(called) },
		}))
	})
}
