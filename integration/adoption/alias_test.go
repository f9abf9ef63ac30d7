//go:build adoption

package adoption

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
)

const aliasedFunction = `Transform: AWS::Serverless-2016-10-31
Resources:
  Invoice:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: invoice
      Runtime: python3.11
      Handler: index.handler
      Timeout: 60
      AutoPublishAlias: live
      AutoPublishAliasAllProperties: true
      Tags: {team: billing}
      Layers: ["{{resolve:ssm:/solotick/layer}}"] # solotick
      Policies: ["{{resolve:ssm:/solotick/policy}}"] # solotick
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick}} # solotick
      Events:
        Daily: {Type: Schedule, Properties: {Name: invoice, Schedule: rate(1 day)}}
      InlineCode: |
        from typing import Any

        def handler(event: dict[str, str], context: Any) -> None:
            with open(%q, "a") as runs:
                runs.write(context.invoked_function_arn + "\n")
`

func TestAliasRunsAndPagesAfterRollback(t *testing.T) {
	a := newAccount(t)
	a.install()
	log := filepath.Join(t.TempDir(), "runs")
	template := fmt.Sprintf(aliasedFunction, log) + strings.ReplaceAll(teamQueue, "TEAM", "billing")
	functions := lambda.NewFromConfig(a.cfg)
	a.deployStack("invoice", added.ReplaceAllString(template, ""), nil)
	unadopted, err := functions.GetAlias(t.Context(), &lambda.GetAliasInput{FunctionName: new("invoice"), Name: new("live")})
	a.check(err)
	a.deployStack("invoice", template, nil)
	checkJobs := func() { a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false) }
	defer checkJobs() // report the removed job before the next test subscribes
	defer a.deleteStack("invoice")

	event := a.tick("invoice", "first")
	a.invoke("invoice:live", event, false)
	a.invoke("invoice:live", event, false)
	a.solotick(0, "run", "invoice", "--tick", fmt.Sprint(event["time"]), "--force", "--yes")
	alias := a.arn("lambda", "function:invoice:live")
	if runs := read(t, log); runs != strings.Repeat(alias+"\n", 2) {
		t.Errorf("got the runs %q, want one run and one rerun through %s", runs, alias)
	}
	checkJobs()
	a.solotick(0, "status", "invoice", "--check")

	_, err = functions.UpdateAlias(t.Context(), &lambda.UpdateAliasInput{FunctionName: new("invoice"), Name: new("live"), FunctionVersion: unadopted.FunctionVersion})
	a.check(err)
	checkJobs()
	a.backdateLoss(a.arn("lambda", "function:invoice") + "#alias/live#" + a.rule("invoice"))
	checkJobs()
	if e := a.receiveAlerts("billing", 1)[0]; e.Action != "trigger" || e.State != "bypassed" || e.Job != "invoice" {
		t.Errorf("got %+v, want a page about the bypass", e)
	}
	a.solotick(1, "status", "invoice", "--check")
}

// backdateLoss saves the ten minutes for which the observer waits before it reports a lost job.
func (a account) backdateLoss(lock string) {
	a.Helper()
	client := dynamodb.NewFromConfig(a.cfg)
	text := func(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }
	key := map[string]types.AttributeValue{"pk": text("ALERT#solotick-observer"), "sk": text(lock)}
	out, err := client.GetItem(a.Context(), &dynamodb.GetItemInput{TableName: new("solotick"), Key: key, ConsistentRead: new(true)})
	a.check(err)
	var record map[string]any
	if stored, found := out.Item["record"].(*types.AttributeValueMemberS); found {
		a.check(json.Unmarshal([]byte(stored.Value), &record))
	}
	if record["lost_at"] == nil {
		a.Fatalf("the observer has not found the loss: %v", record)
	}
	record["lost_at"] = time.Now().Add(-10 * time.Minute).UnixMilli()
	changed, err := json.Marshal(record)
	a.check(err)
	out.Item["record"] = text(string(changed))
	_, err = client.PutItem(a.Context(), &dynamodb.PutItemInput{TableName: new("solotick"), Item: out.Item})
	a.check(err)
}
