// Package permission defines the IAM permissions of `solotick check`. The command and
// cdk.NewCheckRole share it. It imports only the standard library, to keep the AWS SDK out of
// the constructs.
package permission

import (
	"slices"
	"strings"
)

// The temporary resources of `solotick check` have fixed names, so that the command can delete
// any that an interrupted check left behind.
const (
	// Prefix starts the names of temporary schedules and tables.
	Prefix = "solotick-check-"
	// Lock is the lock that prevents concurrent checks.
	Lock = "solotick-check"
	// TestLock names the lock that `solotick check` acquires to test locking. Data names the
	// item that it uses for test writes.
	TestLock = "solotick-check-tried"
	Data     = "solotick-check-data"
	// Other names a lock that the IAM role of `solotick check` must not be able to access.
	Other = "solotick-check-other"
)

// Scratch returns the name of a stack's temporary table.
func Scratch(stack string) string { return Prefix + stack }

// Parts holds the ARNs of a stack's resources. Empty ARNs are omitted from the policy.
type Parts struct {
	Parameters string // Parameter Store path of the manifest
	Table      string // the lock table
	Scratch    string // the temporary table; see [Scratch]
	Schedules  string // ARN pattern that matches the temporary schedules
	Jobs       []Job
}

// Job holds the ARNs of a job's resources.
type Job struct {
	Name                string
	Function, Role      string
	Schedule, Deliverer string // Deliverer is the schedule's role
	Logs                string // the log group, without a * at the end
	Failed, Undelivered string

	Observer, ObserverRole         string // only for a job with FinishWithin
	ObserverRule, ObserverSchedule string
	Partitioned                    bool
}

// PartitionKeys returns the IAM pattern that matches the keys of a job's partition locks.
func PartitionKeys(job string) string { return "LOCK#" + job + "#p??" }

// Statement is an IAM policy statement.
type Statement struct {
	Effect    string                         `json:"Effect"`
	Action    []string                       `json:"Action"`
	Resource  []string                       `json:"Resource"`
	Condition map[string]map[string][]string `json:"Condition,omitempty"`
	Why       string                         `json:"-"` // purpose, shown to the user
}

// Policy is an IAM policy document.
type Policy struct {
	Version   string
	Statement []Statement
}

// For returns the IAM policy that `solotick check` needs for a stack.
func For(p Parts) Policy {
	each := func(of func(Job) string) []string {
		var all []string
		for _, j := range p.Jobs {
			if arn := of(j); arn != "" {
				all = append(all, arn)
			}
		}
		return all
	}

	functions := each(func(j Job) string { return j.Function })
	for _, f := range functions { // $LATEST, and $LATEST.PUBLISHED on Lambda Managed Instances
		functions = append(functions, f+":$LATEST*")
	}
	schedules := each(func(j Job) string { return j.Schedule })
	deliverers := each(func(j Job) string { return j.Deliverer })
	groups := each(func(j Job) string { return j.Logs })
	for _, g := range groups { // allow both forms of a log group's ARN
		groups = append(groups, g+":*")
	}
	queues := append(each(func(j Job) string { return j.Failed }), each(func(j Job) string { return j.Undelivered })...)

	var locks []string
	for _, j := range p.Jobs {
		locks = append(locks, "LOCK#"+j.Name)
	}

	all := []Statement{
		{Why: "read the manifest", Action: []string{"ssm:GetParametersByPath"}, Resource: []string{p.Parameters}},
		{Why: "read the settings of the lock table", Action: []string{"dynamodb:DescribeTable", "dynamodb:DescribeTimeToLive"}, Resource: []string{p.Table}},
		{
			Why:    "test locking on temporary items",
			Action: []string{"dynamodb:UpdateItem", "dynamodb:GetItem", "dynamodb:ConditionCheckItem", "dynamodb:DeleteItem"}, Resource: []string{p.Table},
			Condition: leading("LOCK#"+Lock, "LOCK#"+TestLock, "LOCK#"+Data),
		},
		{Why: "read which tick a job has completed", Action: []string{"dynamodb:GetItem"}, Resource: []string{p.Table}, Condition: leading(locks...)},
		{
			// One pattern keeps the policy small. Without Query, the role cannot list the history.
			Why: "read schedule changes and closed ticks, which the jobs' health depends on", Action: []string{"dynamodb:GetItem"}, Resource: []string{p.Table},
			Condition: leadingBy("ForAllValues:StringLike", []string{"RUN#*"}),
		},
		{
			Why:    "test a transaction with a temporary second table",
			Action: []string{"dynamodb:CreateTable", "dynamodb:DescribeTable", "dynamodb:DeleteTable", "dynamodb:UpdateItem"}, Resource: []string{p.Scratch},
		},
		{Why: "simulate the jobs' roles", Action: []string{"iam:SimulatePrincipalPolicy"}, Resource: append(each(func(j Job) string { return j.Role }), deliverers...)},
		{Why: "read function settings and redeliver a completed tick", Action: []string{"lambda:GetFunctionConfiguration", "lambda:GetFunctionEventInvokeConfig", "lambda:InvokeFunction"}, Resource: functions},
		{Why: "read the jobs' schedules", Action: []string{"scheduler:GetSchedule"}, Resource: schedules},
		{Why: "create and delete one-time schedules", Action: []string{"scheduler:CreateSchedule", "scheduler:DeleteSchedule"}, Resource: []string{p.Schedules}},
		{
			Why: "pass the job's schedule role to the one-time schedule", Action: []string{"iam:PassRole"}, Resource: deliverers,
			Condition: map[string]map[string][]string{"StringEquals": {"iam:PassedToService": {"scheduler.amazonaws.com"}}},
		},
		{Why: "read the settings of the dead-letter queues", Action: []string{"sqs:GetQueueAttributes"}, Resource: queues},
		{Why: "read the logs of the test runs", Action: []string{"logs:FilterLogEvents"}, Resource: groups},
		{Why: "read the alarms; this action requires a wildcard resource", Action: []string{"cloudwatch:DescribeAlarms"}, Resource: []string{"*"}},
	}

	policy := Policy{Version: "2012-10-17"}
	for _, s := range append(all, forContinuations(p)...) {
		s.Effect = "Allow"
		keys, limited := s.Condition["ForAllValues:StringEquals"]["dynamodb:LeadingKeys"] // keys is empty if there are no jobs yet
		if len(s.Resource) > 0 && s.Resource[0] != "" && (!limited || len(keys) > 0) {
			policy.Statement = append(policy.Statement, s)
		}
	}

	return policy
}

// forContinuations returns the additional statements for jobs with FinishWithin.
func forContinuations(p Parts) []Statement {
	var functions, roles, rules, schedules, partitions []string
	for _, j := range p.Jobs {
		if j.Partitioned {
			partitions = append(partitions, PartitionKeys(j.Name))
		}
		if j.Observer == "" {
			continue
		}
		functions = append(functions, j.Function)
		if !slices.Contains(functions, j.Observer) {
			functions, roles = append(functions, j.Observer), append(roles, j.ObserverRole)
			rules, schedules = append(rules, j.ObserverRule), append(schedules, j.ObserverSchedule)
		}
	}
	all := []Statement{
		{Why: "read the settings that continuations need", Action: []string{"lambda:GetFunctionConfiguration", "lambda:GetFunctionRecursionConfig"}, Resource: functions},
		{Why: "simulate the observer's role", Action: []string{"iam:SimulatePrincipalPolicy"}, Resource: roles},
		{Why: "read the observer's rule", Action: []string{"events:DescribeRule", "events:ListTargetsByRule"}, Resource: rules},
		{Why: "read the observer's schedule", Action: []string{"scheduler:GetSchedule"}, Resource: schedules},
	}
	if len(partitions) > 0 {
		all = append(all, Statement{
			Why: "read the partitions of an unfinished tick", Action: []string{"dynamodb:GetItem"}, Resource: []string{p.Table},
			Condition: leadingBy("ForAllValues:StringLike", partitions),
		})
	}
	return all
}

// leading limits a statement to items with the given partition keys.
func leading(keys ...string) map[string]map[string][]string {
	return leadingBy("ForAllValues:StringEquals", keys)
}

func leadingBy(operator string, keys []string) map[string]map[string][]string {
	return map[string]map[string][]string{
		operator: {"dynamodb:LeadingKeys": keys},
		"Null":   {"dynamodb:LeadingKeys": {"false"}},
	}
}

// ARN builds an ARN from its fields.
func ARN(partition, service, region, account, resource string) string {
	return strings.Join([]string{"arn", partition, service, region, account, resource}, ":")
}
