package check

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	dynamodbtypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/check/permission"
	"github.com/solotick/solotick/internal/version"
)

// These checks compare how the stack is set up with what it says of itself, and change nothing.

// checkVersions compares the module that the stack was made with and this program, which are
// released together.
func checkVersions(_ context.Context, s *Stack) Finding {
	return compareVersions(version.Own(version.Module), s.Manifest.Version)
}

func compareVersions(program, stack string) Finding {
	const expected = "the program and the stack to be of one release"
	install := fmt.Sprintf("go install %s/cmd/solotick@%s", version.Module, stack)
	switch {
	case program == "" || stack == "":
		return notTried("the %s is of no release: it was made in a checkout, or does not say", map[bool]string{true: "program", false: "stack"}[program == ""])
	case version.Older(program, stack):
		return broken(expected, fmt.Sprintf("the program %s and the stack %s; type: %s", program, stack, install))
	case version.Older(stack, program):
		return broken(expected, fmt.Sprintf("the program %s and the stack %s; type in the stack's repository: go get %s@%s %s@%s, and deploy; or, to keep the stack: %s",
			program, stack, version.Module, program, version.Constructs, program, install))
	}
	return held("the program is %s, and the stack %s", program, stack)
}

// checkTable compares the lock table with what the stack says of it. A replica in another
// Region could grant a lock that is held here.
func checkTable(ctx context.Context, s *Stack) Finding {
	want := s.Manifest.Table
	if s.table == nil {
		return unread("the table "+want.Name, s.tableErr, "dynamodb:DescribeTable")
	}
	var d differences
	keys := map[dynamodbtypes.KeyType]string{}
	for _, k := range s.table.KeySchema {
		name := aws.ToString(k.AttributeName)
		at := slices.IndexFunc(s.table.AttributeDefinitions, func(d dynamodbtypes.AttributeDefinition) bool { return aws.ToString(d.AttributeName) == name })
		if at >= 0 && s.table.AttributeDefinitions[at].AttributeType != dynamodbtypes.ScalarAttributeTypeS {
			name += " of type " + string(s.table.AttributeDefinitions[at].AttributeType)
		}
		keys[k.KeyType] = name
	}
	d.compare("the partition key", want.PartitionKey, keys[dynamodbtypes.KeyTypeHash])
	d.compare("the sort key", want.SortKey, keys[dynamodbtypes.KeyTypeRange])
	var replicas []string
	for _, r := range s.table.Replicas {
		if region := aws.ToString(r.RegionName); region != s.Region() {
			replicas = append(replicas, region)
		}
	}
	if replicas != nil {
		d.add("one Region", "replicas in "+strings.Join(replicas, " and "))
	}
	out, err := s.AWS.DynamoDB.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: &want.Name})
	if err != nil {
		return d.or(unanswered(err, "dynamodb:DescribeTimeToLive"))
	}
	ttl := ""
	if t := out.TimeToLiveDescription; t != nil && (t.TimeToLiveStatus == dynamodbtypes.TimeToLiveStatusEnabled || t.TimeToLiveStatus == dynamodbtypes.TimeToLiveStatusEnabling) {
		ttl = aws.ToString(t.AttributeName)
	}
	d.compare("the time-to-live attribute", want.TTLAttribute, ttl)
	if ttl == "" {
		return d.or(held("%s has its keys, and is to keep its items for ever", want.Name))
	}
	return d.or(held("%s has its keys, and old history expires by %s", want.Name, ttl))
}

// What a role may do is asked of IAM's policy simulator: it judges the policies that are
// attached to the role, with its boundary, changes nothing, and needs no function that
// would have to be deployed for it.

// access is a request that a role could make.
type access struct {
	actions  []string
	resource string
	context  map[string]string // condition keys that the service sends along, each with one value
	label    string            // the resource, for people
}

// leadingKeys is how DynamoDB tells a policy which items are meant.
func leadingKeys(key string) map[string]string { return map[string]string{"dynamodb:LeadingKeys": key} }

// checkLockRole asks for each permission that a run uses.
func checkLockRole(ctx context.Context, s *Stack, j *Job) Finding {
	own := "LOCK#" + j.Spec.Name
	all := []access{{[]string{"dynamodb:UpdateItem", "dynamodb:GetItem", "dynamodb:ConditionCheckItem"}, s.tableARN(), leadingKeys(own), own}}
	if s.Manifest.Bus != "" {
		all = append(all, access{[]string{"events:PutEvents"}, s.arn("events", "event-bus/"+s.Manifest.Bus), map[string]string{"events:source": events.Source}, "the bus"})
	}
	if j.Logs != "" {
		all = append(all, access{[]string{"logs:CreateLogStream", "logs:PutLogEvents"}, s.arn("logs", "log-group:"+j.Logs+":log-stream:x"), nil, "its log group"})
	}
	all = append(all, access{[]string{"sqs:SendMessage"}, s.queueARN(j.Failed), nil, "its queue of failed ticks"})
	return s.simulate(ctx, j, all, true)
}

// checkLeastRole asks for what a run never does, and what would harm other jobs.
func checkLeastRole(ctx context.Context, s *Stack, j *Job) Finding {
	other := permission.Other
	for _, o := range s.Jobs {
		if o.Spec.Name != j.Spec.Name {
			other = o.Spec.Name
		}
	}
	return s.simulate(ctx, j, []access{
		{[]string{"dynamodb:UpdateItem", "dynamodb:PutItem", "dynamodb:DeleteItem"}, s.tableARN(), leadingKeys("LOCK#" + other), "the lock of another job"},
		{[]string{"dynamodb:DeleteItem"}, s.tableARN(), leadingKeys("LOCK#" + j.Spec.Name), "its own lock"},
		{[]string{"dynamodb:Scan", "dynamodb:DeleteTable"}, s.tableARN(), nil, "the lock table"},
	}, false)
}

// simulate asks IAM whether the job's role has access, and expects the same answer to all.
func (s *Stack) simulate(ctx context.Context, j *Job, all []access, allowed bool) Finding {
	if j.functionErr != nil {
		return unread("the function "+j.Function, j.functionErr, "lambda:GetFunctionConfiguration")
	}
	answers := 0
	word := map[bool]string{true: "allowed", false: "denied"}
	var d differences
	for _, a := range all {
		in := &iam.SimulatePrincipalPolicyInput{PolicySourceArn: &j.role, ActionNames: a.actions, ResourceArns: []string{a.resource}}
		for key, value := range a.context {
			in.ContextEntries = append(in.ContextEntries, iamtypes.ContextEntry{ContextKeyName: &key, ContextKeyType: iamtypes.ContextKeyTypeEnumStringList, ContextKeyValues: []string{value}})
		}
		out, err := s.AWS.IAM.SimulatePrincipalPolicy(ctx, in)
		if err != nil {
			return d.or(unread("the role "+lastPart(j.role), err, "iam:SimulatePrincipalPolicy"))
		}
		for _, r := range out.EvaluationResults {
			answers++
			if may := r.EvalDecision == iamtypes.PolicyEvaluationDecisionTypeAllowed; may != allowed {
				d.add(fmt.Sprintf("%s on %s to be %s", *r.EvalActionName, a.label, word[allowed]), word[may])
			}
		}
	}
	if answers == 0 {
		return notTried("iam:SimulatePrincipalPolicy answered nothing")
	}
	return d.or(held("%s: %d actions are %s, by IAM's policy simulator", lastPart(j.role), answers, word[allowed]))
}

// checkSchedule compares the job's schedule with its numbers.
func checkSchedule(_ context.Context, s *Stack, j *Job) Finding {
	if j.scheduleErr != nil {
		return unread("the schedule "+j.Schedule, j.scheduleErr, "scheduler:GetSchedule")
	}
	var d differences
	state, starts := schedulertypes.ScheduleStateEnabled, "starts"
	if j.Disabled {
		state, starts = schedulertypes.ScheduleStateDisabled, "is off, as it was deployed, and would start"
	}
	d.compare("the state", string(state), string(j.schedule.State))
	d.compare("the expression", j.Spec.Schedule, aws.ToString(j.schedule.ScheduleExpression))
	zone := cmp.Or(j.Spec.TimeZone, "UTC")
	d.compare("the time zone", zone, aws.ToString(j.schedule.ScheduleExpressionTimezone))
	s.compareARN(&d, "the target", s.arn("lambda", "function:"+j.Function), aws.ToString(j.target.Arn))
	input, err := j.Input([]byte(events.ScheduleInput))
	if err != nil {
		return broken("an input that tells the tick", err.Error())
	}
	if got := aws.ToString(j.target.Input); !sameJSON(input, []byte(got)) {
		d.add("the input "+string(input), orNone(got))
	}
	return d.or(held("%s in %s %s %s", j.Spec.Schedule, zone, starts, j.Function))
}

// sameJSON compares two objects, whose fields have no order.
func sameJSON(a, b []byte) bool {
	var one, other any
	return json.Unmarshal(a, &one) == nil && json.Unmarshal(b, &other) == nil && reflect.DeepEqual(one, other)
}

// checkDeadLetters follows both ways into the dead-letter queues: from the schedule, and from the
// function's last try.
func checkDeadLetters(ctx context.Context, s *Stack, j *Job) Finding {
	var d differences
	for _, url := range []string{j.Failed, j.Undelivered} {
		_, err := s.AWS.SQS.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: &url, AttributeNames: []sqstypes.QueueAttributeName{sqstypes.QueueAttributeNameQueueArn}})
		if isMissing(err) {
			d.add("the queue "+lastPart(url), "none of that name")
		} else if err != nil {
			return d.or(unanswered(err, "sqs:GetQueueAttributes"))
		}
	}
	if j.scheduleErr == nil {
		to := ""
		if c := j.target.DeadLetterConfig; c != nil {
			to = aws.ToString(c.Arn)
		}
		s.compareARN(&d, "what is not delivered in", s.queueARN(j.Undelivered), to)
	}
	out, err := s.AWS.Lambda.GetFunctionEventInvokeConfig(ctx, &lambda.GetFunctionEventInvokeConfigInput{FunctionName: &j.Function, Qualifier: aws.String("$LATEST")})
	if isMissing(err) {
		d.add("what fails in "+s.queueARN(j.Failed), "no such setting")
		return d.or(Finding{})
	}
	if err != nil {
		return d.or(unanswered(err, "lambda:GetFunctionEventInvokeConfig"))
	}
	to := ""
	if c := out.DestinationConfig; c != nil && c.OnFailure != nil {
		to = aws.ToString(c.OnFailure.Destination)
	}
	s.compareARN(&d, "what fails in", s.queueARN(j.Failed), to)
	d.compare("retries", fmt.Sprint(j.Spec.Retries), fmt.Sprint(aws.ToInt32(out.MaximumRetryAttempts)))
	return d.or(held("both ways end in a queue, the function's after %d retries", j.Spec.Retries))
}
