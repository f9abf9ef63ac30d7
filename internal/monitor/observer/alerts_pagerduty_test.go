package observer_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pagerDuty is a mock of the Events API v2, written from its documentation.
type pagerDuty struct {
	mu   sync.Mutex
	open map[[2]string]string // summaries by routing key and deduplication key
}

func (p *pagerDuty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var e struct {
		RoutingKey string `json:"routing_key"`
		Action     string `json:"event_action"`
		Key        string `json:"dedup_key"`
		Links      []struct{ Href, Text string }
		Payload    struct {
			Summary, Source, Severity, Component, Class string
			Details                                     map[string]string `json:"custom_details"`
		}
	}
	body := json.NewDecoder(r.Body)
	body.DisallowUnknownFields()
	valid := body.Decode(&e) == nil && r.Method == http.MethodPost && r.URL.Path == "/v2/enqueue" && len(e.RoutingKey) == 32 && e.Key != "" && len(e.Key) <= 255
	if e.Payload.Class != "" { // a job's alert; an alarm has the link in its description
		valid = valid && len(e.Links) == 1 && strings.HasPrefix(e.Links[0].Href, "https://") && strings.Contains(e.Links[0].Href, "#alert-")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch id, summary := [2]string{e.RoutingKey, e.Key}, e.Payload.Summary; {
	case valid && e.Action == "resolve": // a resolve with another routing key has no effect
		delete(p.open, id)
	case valid && e.Action == "trigger" && summary != "" && len(summary) <= 1024 && e.Payload.Source != "" && slices.Contains([]string{"critical", "error", "warning", "info"}, e.Payload.Severity):
		p.open[id] = summary
	default:
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	w.WriteHeader(http.StatusAccepted)
}

type object = map[string]any

// recipe is a deployed stack of the PagerDuty example.
type recipe struct {
	*testing.T
	values    object // parameters and conditions
	resources object
}

func deployRecipe(t *testing.T, endpoint, service, teams, fallback string) recipe {
	t.Helper()
	text, err := os.ReadFile("../../../examples/pagerduty/template.yaml")
	var template struct {
		Parameters map[string]struct {
			Default string `yaml:"Default"`
		} `yaml:"Parameters"`
		Conditions map[string]yaml.Node `yaml:"Conditions"`
		Resources  yaml.Node            `yaml:"Resources"`
	}
	if err := errors.Join(err, yaml.Unmarshal(text, &template)); err != nil {
		t.Fatal(err)
	}
	r := recipe{T: t, values: object{}}
	for name, p := range template.Parameters {
		r.values[name] = p.Default
	}
	if teams == "" {
		teams = template.Parameters["Teams"].Default
	}
	var list []any
	for team := range strings.SplitSeq(teams, ",") {
		list = append(list, team)
	}
	maps.Copy(r.values, object{"Endpoint": endpoint, "RoutingKey": service + strings.Repeat("0", 32-len(service)), "Teams": list, "Fallback": fallback})
	for name, condition := range template.Conditions {
		r.values[name] = r.evaluate(&condition)
	}
	r.resources = r.evaluate(&template.Resources).(object)
	return r
}

// evaluate resolves the CloudFormation functions that the example uses.
func (r recipe) evaluate(n *yaml.Node) any {
	var list []any
	for _, child := range n.Content {
		list = append(list, r.evaluate(child))
	}
	switch {
	case n.Tag == "!Ref":
		return r.values[n.Value]
	case n.Tag == "!Sub":
		return os.Expand(n.Value, func(name string) string { return r.values[name].(string) })
	case n.Tag == "!Equals":
		return list[0] == list[1]
	case n.Tag == "!If" && r.values[list[0].(string)].(bool):
		return list[1]
	case n.Tag == "!If":
		return list[2]
	case n.Kind == yaml.SequenceNode:
		return list
	case n.Kind == yaml.MappingNode:
		o := object{}
		for pair := range slices.Chunk(list, 2) {
			o[pair[0].(string)] = pair[1]
		}
		return o
	}
	return n.Value
}

// lookUp returns the value at a dotted path, or nil.
func lookUp(value any, path string) any {
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "$."), ".") {
		o, _ := value.(object)
		value = o[name]
	}
	return value
}

// matchesPattern implements exact, prefix and anything-but matching. None matches a missing field.
func matchesPattern(pattern, value any) bool {
	if fields, nested := pattern.(object); nested {
		for name, p := range fields {
			if !matchesPattern(p, lookUp(value, name)) {
				return false
			}
		}
		return true
	}
	text, present := value.(string)
	return present && slices.ContainsFunc(pattern.([]any), func(p any) bool {
		if prefix, is := lookUp(p, "prefix").(string); is {
			return strings.HasPrefix(text, prefix)
		}
		if excluded, is := lookUp(p, "anything-but").([]any); is {
			return !slices.Contains(excluded, value)
		}
		return p == value
	})
}

var placeholder = regexp.MustCompile(`<(\w+)>`)

// receive applies the stack's rules to an event. Like EventBridge, it inserts values without escaping.
func (r recipe) receive(bus string, text []byte) {
	r.Helper()
	var event any
	if err := json.Unmarshal(text, &event); err != nil {
		r.Fatal(err)
	}
	for _, resource := range r.resources {
		condition, conditional := lookUp(resource, "Condition").(string)
		ruleBus, custom := lookUp(resource, "Properties.EventBusName").(string)
		if lookUp(resource, "Type") != "AWS::Events::Rule" || conditional && !r.values[condition].(bool) ||
			custom && ruleBus != bus || !custom && bus != "default" || !matchesPattern(lookUp(resource, "Properties.EventPattern"), event) {
			continue
		}
		target := lookUp(resource, "Properties.Targets").([]any)[0]
		body := placeholder.ReplaceAllStringFunc(lookUp(target, "InputTransformer.InputTemplate").(string), func(name string) string {
			return lookUp(event, lookUp(target, "InputTransformer.InputPathsMap."+strings.Trim(name, "<>")).(string)).(string)
		})
		destination := lookUp(r.resources, strings.TrimSuffix(lookUp(target, "Arn").(string), ".Arn")+".Properties").(object)
		if destination["InvocationEndpoint"] != r.values["Endpoint"] {
			r.Fatalf("the destination is not the mock: %v", destination)
		}
		request, err := http.NewRequestWithContext(r.Context(), destination["HttpMethod"].(string), destination["InvocationEndpoint"].(string), strings.NewReader(body))
		if err != nil {
			r.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			r.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != http.StatusAccepted {
			r.Errorf("%s for %s", response.Status, body)
		}
	}
}

// paging connects stacks of the example to a mock.
type paging struct {
	*testing.T
	mock   *pagerDuty
	stacks []recipe
}

// newPaging deploys a stack for each team, and a fallback stack named platform.
func newPaging(t *testing.T, teams ...string) paging {
	t.Helper()
	p := paging{T: t, mock: &pagerDuty{open: map[[2]string]string{}}}
	server := httptest.NewServer(p.mock)
	t.Cleanup(server.Close)
	endpoint := server.URL + "/v2/enqueue"
	p.stacks = append(p.stacks, deployRecipe(t, endpoint, "platform", strings.Join(teams, ","), "true"))
	for _, team := range teams {
		p.stacks = append(p.stacks, deployRecipe(t, endpoint, team, team, "false"))
	}
	return p
}

// deliver publishes events, and then checks the open incidents. Each is a service and the start of a summary.
func (p paging) deliver(bus string, all [][]byte, want ...string) {
	p.Helper()
	for _, event := range all {
		for _, stack := range p.stacks {
			stack.receive(bus, event)
		}
	}
	p.mock.mu.Lock()
	defer p.mock.mu.Unlock()
	var got []string
	for id, summary := range p.mock.open {
		got = append(got, strings.TrimRight(id[0], "0")+": "+summary)
	}
	if slices.Sort(got); !slices.EqualFunc(got, slices.Sorted(slices.Values(want)), strings.HasPrefix) {
		p.Errorf("open incidents %q, want %q", got, want)
	}
}

func TestPagerDutyRecipeOpensAndResolvesIncidents(t *testing.T) {
	t.Parallel()
	var phases [3][][]byte
	inRouted(t, func(r *routed) {
		phase := 0
		var mu sync.Mutex
		deliver := r.Account.Cloud.Rule
		r.Account.Cloud.Rule = func(event []byte) {
			mu.Lock()
			defer mu.Unlock()
			phases[phase] = append(phases[phase], event)
			deliver(event)
		}
		billing, index, other, untagged := r.add("billing", "payments"), r.add("index", "search"), r.add("other", "unlisted"), r.add("untagged", "")
		mail := r.add("mail", "payments")
		r.run(billing, tickNow(), errors.New("\", \"event_action\": \"resolve\\\n"+strings.Repeat("long ", 2000)))
		r.fail(index)
		r.fail(other)
		r.fail(untagged)
		_, err := singleton.Do(r.Context(), r.Locks, mail, events.Tick{Time: time.Now()}, func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List: func(context.Context, string) ([]string, bool, error) { return []string{"a", "b"}, false, nil },
				Key:  func(item string) string { return item },
				Handle: func(_ context.Context, item, _ string) error {
					return map[string]error{"a": singleton.Skip(errors.New("no such mailbox"))}[item]
				},
			})
		})
		if err != nil {
			r.Fatal(err)
		}
		r.check("trigger billing failing payments", "trigger index failing search", "trigger other failing unlisted", "trigger untagged failing", "notice mail skipped_items payments")

		phase++
		r.tag("billing", "search")
		r.complete(billing)
		r.complete(other)
		r.complete(untagged)
		delete(r.Account.Functions, "index")
		r.check("resolve billing recovered payments", "resolve index disappeared search", "resolve other recovered unlisted", "resolve untagged recovered")
		r.Must(errors.Join(r.handle(`{"test_alert":{}}`), r.handle(`{"test_alert":{"job":"mail","function":"mail"}}`)))
		r.want("trigger mail test payments", "trigger untagged jobs test")

		phase++
		r.check("resolve mail test payments", "resolve untagged jobs test")
	})
	p := newPaging(t, "payments", "search")
	p.deliver("solotick", phases[0], "payments: billing is failing", "search: index is failing", "platform: other is failing", "platform: untagged is failing")
	p.deliver("solotick", phases[1], "payments: test alert for mail", "platform: test alert for untagged jobs")
	p.deliver("solotick", phases[2])

	newPaging(t).deliver("solotick", phases[0], "platform: billing", "platform: index", "platform: other", "platform: untagged")
}

func TestPagerDutyRecipeCoversInstallationAlarms(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../ops/install/templates/solotick.template.json")
	var template struct{ Resources object }
	if err := errors.Join(err, json.Unmarshal(text, &template)); err != nil {
		t.Fatal(err)
	}
	event := func(name, description, state string) [][]byte {
		text, _ := json.Marshal(object{
			"source": "aws.cloudwatch", "detail-type": "CloudWatch Alarm State Change", "account": "000000000000", "region": "us-east-1",
			"detail": object{"alarmName": name, "state": object{"value": state}, "configuration": object{"description": description}},
		})
		return [][]byte{text}
	}
	p, alarms := newPaging(t, "payments"), 0
	p.deliver("default", event("shop-errors", "", "ALARM"))
	for id, resource := range template.Resources {
		if lookUp(resource, "Type") != "AWS::CloudWatch::Alarm" {
			continue
		}
		if alarms++; lookUp(resource, "Properties.AlarmName") != nil {
			t.Errorf("alarm %s has a name, which the example does not expect", id)
		}
		// CloudFormation names an alarm after its stack and its logical ID.
		name, description := "solotick-"+id+"-A1B2C3D4E5F6", fmt.Sprint(lookUp(resource, "Properties.AlarmDescription"))
		p.deliver("default", event(name, description, "INSUFFICIENT_DATA"))
		p.deliver("default", event(name, description, "ALARM"), "platform: solotick: "+description)
		p.deliver("default", event(name, description, "OK"))
	}
	if alarms < 2 {
		t.Errorf("found only %d alarms", alarms)
	}
}
