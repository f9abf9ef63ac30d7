package canary

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/sample"
)

const queueOutput = "Queue"

type object = map[string]any

// resources holds a template's resources by logical ID.
type resources map[string]object

func (r resources) add(id, kind string, properties object, after ...string) {
	r[id] = object{"Type": "AWS::" + kind, "Properties": properties}
	if after != nil {
		r[id]["DependsOn"] = after
	}
}

func ref(id string) object   { return object{"Ref": id} }
func arnOf(id string) object { return object{"Fn::GetAtt": []string{id, "Arn"}} }
func sub(text string) object { return object{"Fn::Sub": text} }

func allow(statement object) object {
	statement["Effect"] = "Allow"
	return object{"Version": "2012-10-17", "Statement": []object{statement}}
}

// logicalID turns a part such as "python-x86_64" into "PythonX8664".
func logicalID(part string) (id string) {
	for word := range strings.FieldsFuncSeq(part, func(r rune) bool { return r == '-' || r == '_' }) {
		id += strings.ToUpper(word[:1]) + word[1:]
	}
	return id
}

// parameters returns the values that the template takes from the installation.
func (c *Canary) parameters() map[string]string {
	i := c.installed
	return map[string]string{"Layer": i.Layer, "Policy": i.Policy, "Boundary": i.Boundary, "Bucket": i.Bucket, "Key": i.ObserverKey, "ObserverRole": c.observerRole}
}

// resources returns the canary's resources. The samples' role cannot write logs, so no log group
// outlives the stack.
func (c *Canary) resources(withARM bool, now time.Time) resources {
	r := resources{}
	r.add("Data", "DynamoDB::Table", object{
		"TableName": c.name(sample.Table), "BillingMode": "PAY_PER_REQUEST",
		"AttributeDefinitions": []object{{"AttributeName": sample.Key, "AttributeType": "S"}},
		"KeySchema":            []object{{"AttributeName": sample.Key, "KeyType": "HASH"}},
	})
	r.add("Alerts", "SQS::Queue", object{"QueueName": c.name(queuePart), "SqsManagedSseEnabled": true})
	r.add("AlertsPolicy", "SQS::QueuePolicy", object{
		"Queues":         []object{ref("Alerts")},
		"PolicyDocument": allow(object{"Principal": object{"AWS": ref("ObserverRole")}, "Action": "sqs:SendMessage", "Resource": arnOf("Alerts")}),
	})
	samples := role(object{"Principal": object{"Service": "lambda.amazonaws.com"}}, object{
		"Action": []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:UpdateItem"}, "Resource": localARN("dynamodb", "table/"+c.name(sample.Table)),
	})
	samples["ManagedPolicyArns"] = []object{ref("Policy")}
	r.add("SampleRole", "IAM::Role", samples)
	c.addFunctions(r, withARM)
	c.addTriggers(r, now)
	return r
}

// localARN does not refer to the resource, so that CloudFormation creates the roles first. IAM then
// has more time to apply them.
func localARN(service, resource string) object {
	return sub("arn:${AWS::Partition}:" + service + ":${AWS::Region}:${AWS::AccountId}:" + resource)
}

func role(trust, permission object) object {
	trust["Action"] = "sts:AssumeRole"
	return object{
		"AssumeRolePolicyDocument": allow(trust), "Policies": []object{{"PolicyName": "canary", "PolicyDocument": allow(permission)}},
		"PermissionsBoundary": object{"Fn::If": []any{"WithBoundary", ref("Boundary"), ref("AWS::NoValue")}},
	}
}

func (c *Canary) addFunctions(r resources, withARM bool) {
	add := func(part, variable, value string, properties object) {
		properties["FunctionName"] = c.name(part)
		properties["Role"] = arnOf("SampleRole")
		properties["Timeout"] = 30
		properties["Environment"] = object{"Variables": object{variable: value}}
		r.add(logicalID(part), "Lambda::Function", properties, "Data")
	}
	for _, s := range layerSamples() {
		properties := object{"Runtime": s.runtime, "Handler": "index.handler", "Code": object{"ZipFile": s.code}, "Layers": []object{ref("Layer")}}
		if s.architecture == arm { // x86_64 is the default, and a Region without arm64 can reject the property
			properties["Architectures"] = []string{arm}
		}
		if s.architecture != arm || withARM {
			add(s.part(), describe.WrapperVariable, describe.WrapperPath, properties)
		}
	}
	for _, s := range goSamples() {
		properties := object{"Runtime": "provided.al2023", "Handler": "bootstrap", "Code": object{"S3Bucket": ref("Bucket"), "S3Key": ref("Key")}}
		if s.part == sample.Long {
			properties["Tags"] = []object{{"Key": installation.ContinueTag, "Value": installation.ContinueTagValue}}
		}
		add(s.part, describe.Spec, s.spec, properties)
	}
	long := ref(logicalID(sample.Long))
	r.add("Version", "Lambda::Version", object{"FunctionName": long})
	r.add("Alias", "Lambda::Alias", object{"FunctionName": long, "Name": alias, "FunctionVersion": object{"Fn::GetAtt": []string{"Version", "Version"}}})
}

func (c *Canary) addTriggers(r resources, now time.Time) {
	ticks := arnOf(logicalID(sample.Ticks))
	r.add("Idle", "Events::Rule", object{"Name": c.name(idlePart), "ScheduleExpression": "cron(0 0 1 1 ? 2199)", "Targets": []object{
		{"Id": sample.Long, "Arn": ref("Alias")},
		{"Id": sample.Untagged, "Arn": arnOf(logicalID(sample.Untagged))},
		{"Id": sample.Killed, "Arn": arnOf(logicalID(sample.Killed))},
	}})
	r.add("Rule", "Events::Rule", object{"Name": c.name(rulePart), "ScheduleExpression": everyMinute(now), "Targets": []object{{"Id": sample.Ticks, "Arn": ticks}}})
	r.add("RulePermission", "Lambda::Permission", object{"FunctionName": ticks, "Action": "lambda:InvokeFunction", "Principal": "events.amazonaws.com", "SourceArn": arnOf("Rule")})
	r.add("ScheduleRole", "IAM::Role", role(
		object{"Principal": object{"Service": "scheduler.amazonaws.com"}, "Condition": object{"StringEquals": object{"aws:SourceAccount": ref("AWS::AccountId")}}},
		object{"Action": "lambda:InvokeFunction", "Resource": localARN("lambda", "function:"+c.name(sample.Ticks))},
	))
	for _, part := range []string{schedulePart, scheduleInputPart} {
		target := object{"Arn": ticks, "RoleArn": arnOf("ScheduleRole")}
		if part == scheduleInputPart {
			target["Input"] = events.ScheduleInput
		}
		r.add(logicalID(part), "Scheduler::Schedule", object{
			"Name": c.name(part), "ScheduleExpression": everyMinute(now), "FlexibleTimeWindow": object{"Mode": "OFF"}, "Target": target,
		})
	}
}

// everyMinute returns a schedule that fires every minute of the hours around now, so that the stack
// of a killed canary soon stops costing money.
func everyMinute(now time.Time) string {
	list := func(field func(time.Time) int) string {
		values := []int{field(now.UTC().Add(-time.Hour)), field(now.UTC()), field(now.UTC().Add(time.Hour))}
		slices.Sort(values)
		var texts []string
		for _, v := range slices.Compact(values) {
			texts = append(texts, strconv.Itoa(v))
		}
		return strings.Join(texts, ",")
	}
	month := func(t time.Time) int { return int(t.Month()) }
	return fmt.Sprintf("cron(* %s %s %s ? %s)", list(time.Time.Hour), list(time.Time.Day), list(month), list(time.Time.Year))
}

func (c *Canary) template(r resources) (string, error) {
	parameters := object{}
	for name := range c.parameters() {
		parameters[name] = object{"Type": "String"}
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", " ")
	err := encoder.Encode(object{
		"Description": "solotick: temporary samples of `solotick check --canary`; safe to delete",
		"Parameters":  parameters, "Resources": r, "Outputs": object{queueOutput: object{"Value": ref("Alerts")}},
		"Conditions": object{"WithBoundary": object{"Fn::Not": []object{{"Fn::Equals": []any{ref("Boundary"), ""}}}}},
	})
	return text.String(), err
}
