package install

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
)

// evaluate resolves a template's references and its conditions on optional parameters. A reference
// to anything but a given parameter becomes its name.
func evaluate(node any, parameters map[string]string) any {
	switch v := node.(type) {
	case []any:
		var list []any
		for _, item := range v {
			if item = evaluate(item, parameters); item != "AWS::NoValue" {
				list = append(list, item)
			}
		}
		return list
	case map[string]any:
		if name, ok := v["Ref"].(string); ok {
			if value, given := parameters[name]; given {
				return value
			}
			return name
		}
		if args, ok := v["Fn::If"].([]any); ok {
			if name, optional := strings.CutPrefix(fmt.Sprint(args[0]), "With"); optional && parameters[name] == "" {
				return evaluate(args[2], parameters)
			}
			return evaluate(args[1], parameters)
		}
		object := map[string]any{}
		for key, item := range v {
			if item = evaluate(item, parameters); item != "AWS::NoValue" {
				object[key] = item
			}
		}
		return object
	}
	return node
}

type templateResource struct {
	Type, Condition string
	DependsOn       []string
	Properties      map[string]any
}

func (r templateResource) String() string {
	text, _ := json.Marshal(r.Properties)
	return string(text)
}

// resources returns the resources that a template creates with the given optional parameters.
func resources(t *testing.T, template string, parameters map[string]string) map[string]templateResource {
	t.Helper()
	var parsed struct{ Resources map[string]templateResource }
	if err := json.Unmarshal([]byte(template), &parsed); err != nil {
		t.Fatal(err)
	}
	for id, r := range parsed.Resources {
		r.Properties, _ = evaluate(r.Properties, parameters).(map[string]any)
		parsed.Resources[id] = r
		if name, optional := strings.CutPrefix(r.Condition, "With"); optional && parameters[name] == "" {
			delete(parsed.Resources, id)
		}
	}
	return parsed.Resources
}

// Because no grant and no part of the alarms' path changes with the key, neither the order of a
// change nor a disabled key can affect them.
func TestKeyChangesOnlyTheTable(t *testing.T) {
	for _, template := range []string{sharedTemplate, probeTemplate} {
		without, changed := resources(t, template, nil), 0
		for id, r := range resources(t, template, map[string]string{installation.TableKey: keyA}) {
			if reflect.DeepEqual(r, without[id]) {
				continue
			}
			if changed++; !strings.HasPrefix(r.Type, "AWS::DynamoDB::") || !strings.Contains(r.String(), keyA) || !strings.Contains(r.String(), `"SSEEnabled":true,"SSEType":"KMS"`) {
				t.Errorf("the key changes %s to %s", id, r)
			}
		}
		if changed != 1 {
			t.Errorf("the key changes %d resources, want one table", changed)
		}
	}
}

func TestTableWaitsForGrantsThatAllowOnlyItsOwnKey(t *testing.T) {
	all := resources(t, sharedTemplate, nil)
	table := all["LocksTable84FB9352"]
	if got := table.String(); strings.Count(got, "SSE") != 2 || !strings.Contains(got, `"SSESpecification":{"SSEEnabled":false}`) {
		t.Errorf("got %s, want the released encryption settings", got)
	}
	var grants []string
	for id, r := range all {
		if !strings.Contains(r.String(), "kms:") {
			continue
		}
		grants = append(grants, r.Type)
		const statement = `{"Action":"kms:Decrypt","Condition":{"StringEquals":{"kms:EncryptionContext:aws:dynamodb:tableName":"solotick","kms:ViaService":`
		if !slices.Contains(table.DependsOn, id) || !strings.Contains(r.String(), statement) || strings.Count(r.String(), `"kms:`) != 3 {
			t.Errorf("the table depends on %v, and %s is %s", table.DependsOn, id, r)
		}
	}
	if slices.Sort(grants); !slices.Equal(grants, []string{"AWS::IAM::ManagedPolicy", "AWS::IAM::Policy"}) {
		t.Errorf("got grants in %v, want the lock policy and a policy of the observer", grants)
	}
}

func TestOtherTopicKeepsTheStacksTopicAndReceivesEveryAlarm(t *testing.T) {
	const own = "Alerts91F83244"
	before := resources(t, sharedTemplate, map[string]string{installation.AlertEmail: "a@example.com"})
	after := resources(t, sharedTemplate, map[string]string{installation.AlertEmail: "a@example.com", installation.AlertTopic: topicA})
	for _, id := range []string{own, "Email"} {
		if before[id].Type == "" || !reflect.DeepEqual(before[id], after[id]) {
			t.Errorf("%s changed from %s to %s", id, before[id], after[id])
		}
	}
	for topic, all := range map[string]map[string]templateResource{own: before, topicA: after} {
		for id, r := range all {
			want := slices.Compact([]any{own, topic})
			if r.Type == "AWS::CloudWatch::Alarm" && (!reflect.DeepEqual(r.Properties["AlarmActions"], want) || !reflect.DeepEqual(r.Properties["OKActions"], want)) {
				t.Errorf("%s is %s, want the actions %v", id, r, want)
			}
			if r.Type == "AWS::Lambda::Function" && !strings.Contains(r.String(), fmt.Sprintf("%q:%q", installation.TopicVariable, topic)) {
				t.Errorf("%s is %s, want the topic %s", id, r, topic)
			}
		}
	}
}
