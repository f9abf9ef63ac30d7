//go:build adoption

package adoption

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	ruletypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

const teamFunction = `
  NAME:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: NAME
      Runtime: python3.11
      Handler: index.handler
      Timeout: 60
      Tags: {owner: "TEAM"}
      Layers: ["{{resolve:ssm:/solotick/layer}}"]
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick}}
      Events:
        Daily: {Type: Schedule, Properties: {Name: NAME, Schedule: rate(1 day)}}
      InlineCode: |
        import os

        def handler(event: dict[str, str], context: object) -> None:
            if event["id"] == "fail":
                raise RuntimeError('cannot open "C:\\ledger"')
            if event["id"].startswith("solotick"):
                import boto3
                bus = boto3.client("events", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
                bus.put_events(Entries=[{"EventBusName": "solotick", "Source": event["id"], "DetailType": "Other", "Detail": "{}"}])
`

const teamQueue = `
  TEAM:
    Type: AWS::SQS::Queue
    Properties: {QueueName: TEAM}
  TEAMRule:
    Type: AWS::Events::Rule
    Properties:
      EventBusName: solotick
      EventPattern: {source: [solotick.alerts], detail: {tag: [TEAM]}}
      Targets: [{Id: queue, Arn: !GetAtt TEAM.Arn}]
`

type alertEvent struct{ Action, Key, Job, Function, Account, Region, State string }

// TestAlertRouting sends the failures of three teams to a queue for each team, and through the
// PagerDuty example.
func TestAlertRouting(t *testing.T) {
	a := newAccount(t)
	a.install("--alert-tag", "owner")
	messages := a.subscribe(a.install().Topic, "alerts") // an upgrade keeps the tag
	teams := map[string][]string{"payments": {"bill", "payout", "refund"}, "search": {"crawl", "rank", "reindex"}, "mail": {"bounce", "digest"}}
	template := "Transform: AWS::Serverless-2016-10-31\nResources:"
	for team, functions := range teams {
		template += strings.ReplaceAll(teamQueue, "TEAM", team)
		for _, name := range functions {
			template += strings.NewReplacer("NAME", name, "TEAM", team).Replace(teamFunction)
		}
	}
	a.deployStack("teams", template, nil)
	pages := a.deployPager()

	keys := map[string]string{} // by job
	for _, phase := range []struct{ id, action, state string }{{"fail", "trigger", "failing"}, {"succeed", "resolve", "recovered"}} {
		for _, name := range slices.Concat(slices.Collect(maps.Values(teams))...) {
			a.invoke(name, a.tick(name, phase.id), phase.id == "fail")
		}
		a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false) // a recovery can wait for the second check
		if got := strings.Join(a.poll(messages), "\n"); !strings.Contains(got, phase.state) || !strings.Contains(got, "Account: 000000000000") {
			t.Errorf("SNS messages %q, want the state and the account", got)
		}
		want := map[string]string{} // PagerDuty service by key
		for team, functions := range teams {
			var jobs []string
			for _, e := range a.receiveChanges(team, functions, phase.action) {
				if jobs = append(jobs, e.Job); phase.action == "trigger" {
					keys[e.Job] = e.Key
				}
				if e != (alertEvent{phase.action, keys[e.Job], e.Job, e.Job, "000000000000", a.cfg.Region, phase.state}) {
					t.Errorf("%s got %+v, want %s with the key %s", team, e, phase.action, keys[e.Job])
				}
				want[e.Key] = phase.action + " " + map[bool]string{true: "payments", false: "platform"}[team == "payments"]
			}
			if slices.Sort(jobs); !slices.Equal(jobs, functions) {
				t.Errorf("%s got alerts for %v, want %v", team, jobs, functions)
			}
		}
		if got := a.receivePages(pages, 8); len(want) != 8 || !maps.Equal(got, want) {
			t.Errorf("pages %v, want %v", got, want)
		}
	}

	a.solotick(0, "check", "--test-alert", "digest")
	if e := a.receiveAlerts("mail", 1)[0]; e.State != "test" || e.Key == keys["digest"] || a.receivePages(pages, 1)[e.Key] != "trigger platform" {
		t.Errorf("test alert %+v", e)
	}
	a.solotick(0, "check", "--test-alert")
	if got := slices.Collect(maps.Values(a.receivePages(pages, 1))); got[0] != "trigger platform" {
		t.Errorf("the untagged test alert became %v", got)
	}

	// A job's role allows only the source of run events.
	a.invoke("bill", a.tick("bill", "solotick"), false)
	a.invoke("bill", a.tick("bill", "solotick.alerts"), true)
	if why := a.solotick(0, "history", "bill", "--json"); !strings.Contains(why, "AccessDenied") {
		t.Error("the run did not fail for lack of permission")
	}
}

// receiveChanges returns the events that open or resolve the incidents of a team's jobs. Each
// recovery passes a failed tick, so it must come with a notice of that tick.
func (a account) receiveChanges(team string, jobs []string, action string) (changes []alertEvent) {
	a.Helper()
	if action == "trigger" {
		return a.receiveAlerts(team, len(jobs))
	}
	var noticed []string
	for _, e := range a.receiveAlerts(team, 2*len(jobs)) {
		if e.Action == "notice" && e.State == "missed_ticks" {
			noticed = append(noticed, e.Job)
		} else {
			changes = append(changes, e)
		}
	}
	slices.Sort(noticed)
	if !slices.Equal(noticed, jobs) {
		a.Errorf("%s got notices of missed ticks for %v, want %v", team, noticed, jobs)
	}
	return changes
}

// receiveAlerts waits for at least n events in a queue.
func (a account) receiveAlerts(queue string, n int) (all []alertEvent) {
	a.Helper()
	client := sqs.NewFromConfig(a.cfg)
	url, err := client.GetQueueUrl(a.Context(), &sqs.GetQueueUrlInput{QueueName: &queue})
	a.check(err)
	for deadline := time.Now().Add(3 * time.Minute); len(all) < n; {
		out, err := client.ReceiveMessage(a.Context(), &sqs.ReceiveMessageInput{QueueUrl: url.QueueUrl, WaitTimeSeconds: 5, MaxNumberOfMessages: 10, VisibilityTimeout: 3600})
		if err != nil || time.Now().After(deadline) {
			a.Fatalf("queue %s got %+v, want %d events (%v)", queue, all, n, err)
		}
		for _, m := range out.Messages {
			var e struct{ Detail alertEvent }
			a.check(json.Unmarshal([]byte(*m.Body), &e))
			all = append(all, e.Detail)
		}
	}
	return all
}

type page struct {
	Service string `json:"routing_key"`
	Action  string `json:"event_action"`
	Key     string `json:"dedup_key"`
}

// deployPager deploys the PagerDuty example for the team payments and as the fallback, and returns the
// requests. The emulator's CloudFormation lacks API destinations, so the test creates a local one.
func (a account) deployPager() <-chan page {
	a.Helper()
	pages := make(chan page, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var p page
		if err := json.NewDecoder(r.Body).Decode(&p); err != nil {
			a.Errorf("invalid request to PagerDuty: %v", err)
		}
		pages <- p
		w.WriteHeader(http.StatusAccepted)
	}))
	a.Cleanup(server.Close)
	client := eventbridge.NewFromConfig(a.cfg)
	connection, err := client.CreateConnection(a.Context(), &eventbridge.CreateConnectionInput{
		Name: new("pager"), AuthorizationType: ruletypes.ConnectionAuthorizationTypeApiKey,
		AuthParameters: &ruletypes.CreateConnectionAuthRequestParameters{ApiKeyAuthParameters: &ruletypes.CreateConnectionApiKeyAuthRequestParameters{ApiKeyName: new("X-Unused"), ApiKeyValue: new("unused")}},
	})
	a.check(err)
	destination, err := client.CreateApiDestination(a.Context(), &eventbridge.CreateApiDestinationInput{
		Name: new("pager"), ConnectionArn: connection.ConnectionArn, HttpMethod: ruletypes.ApiDestinationHttpMethodPost, InvocationEndpoint: &server.URL,
	})
	a.check(err)
	template := regexp.MustCompile(`(?m)^  (Connection|Destination):\n(    .*\n)+`).ReplaceAllString(read(a.T, "../../examples/pagerduty/template.yaml"), "")
	template = regexp.MustCompile(`!GetAtt Destination\.Arn(ForPolicy)?`).ReplaceAllLiteralString(template, fmt.Sprintf("%q", *destination.ApiDestinationArn))
	for service, fallback := range map[string]string{"payments": "false", "platform": "true"} {
		a.deployStack("page-"+service, template, map[string]string{"RoutingKey": service + strings.Repeat("0", 24), "Teams": "payments", "Fallback": fallback, "Endpoint": server.URL})
	}
	return pages
}

// receivePages waits for n requests, and returns the action and the service of each by key.
func (a account) receivePages(pages <-chan page, n int) map[string]string {
	a.Helper()
	got := map[string]string{}
	for range n {
		select {
		case p := <-pages:
			got[p.Key] = p.Action + " " + strings.TrimRight(p.Service, "0")
		case <-time.After(time.Minute):
			a.Fatalf("got the pages %v, want %d", got, n)
		}
	}
	return got
}
