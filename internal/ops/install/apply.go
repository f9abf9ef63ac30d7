package install

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/installation"
)

// snippets holds the lines that users add to a function. integration/adoption tests them.
//
//go:embed snippets.txt
var snippets string

var errChanged = errors.New("another deployment changed the stack: run the command again")

// Result holds the ARNs of an installation. They are empty with [Options.VerifyOnly].
type Result struct {
	Layer  string `json:"layer,omitempty"`
	Policy string `json:"policy,omitempty"`
	Topic  string `json:"topic,omitempty"`
	// StackTopic is the installation's own topic if another topic receives the alerts. It receives alarms.
	StackTopic string `json:"stack_topic,omitempty"`
	// Dashboard is the address of the dashboard in the AWS console. It is empty in a partition whose console is unknown.
	Dashboard string `json:"dashboard,omitempty"`
	// Verified reports whether the per-function lock policy was tested.
	Verified bool `json:"verified"`

	email string
	// resubscribe is the command that subscribes the email address again. It is empty for a new address, because
	// SNS sends a confirmation email only when CloudFormation creates the subscription.
	resubscribe string
}

// String lists the ARNs and the lines to add to a function.
func (r Result) String() string {
	alerts := "To receive alerts, subscribe to the topic."
	switch {
	case r.StackTopic != "":
		alerts = "Alarms also go to the installation's own topic, " + r.StackTopic + ". Subscribe to it to learn if alerts cannot be sent."
	case r.resubscribe != "":
		alerts = "The email address is unchanged, so SNS sends no new confirmation. If alerts do not reach " + r.email + ", subscribe it again:\n  " + r.resubscribe
	case r.email != "":
		alerts = "Alerts go to " + r.email + " after you confirm the subscription email. It expires in 48 hours."
	}
	if r.Dashboard != "" {
		alerts += "\nThe dashboard shows each job's health: " + r.Dashboard
	}
	return fmt.Sprintf("Layer   %s\nPolicy  %s\nAlerts  %s\n\n%s\n%s", r.Layer, r.Policy, r.Topic, alerts, snippets)
}

// Apply executes a plan. If a test fails, it returns [ErrPolicy], [ErrKey] or [ErrTopic], and
// does not create or change the installation.
func (a *Account) Apply(ctx context.Context, p *Plan, code Code) (Result, error) {
	if err := a.deleteStack(ctx, probeStack); err != nil { // left by an interrupted run
		return Result{}, err
	}
	if err := a.upload(ctx, p.settings[installation.CodeBucket], code); err != nil {
		return Result{}, err
	}

	if p.probes() {
		if err := a.verify(ctx, p, code); err != nil {
			return Result{}, err
		}
	}
	if p.options.VerifyOnly {
		return Result{Verified: p.verifies()}, nil
	}

	s, err := a.describe(ctx, installation.Name)
	if err != nil {
		return Result{}, err
	}
	changed := s.id != p.current.id || !maps.Equal(s.parameters, p.current.parameters) || !maps.Equal(s.outputs, p.current.outputs)
	if changed {
		return Result{}, errChanged
	}

	if s.rolledBack() {
		if err := a.deleteStack(ctx, s.name); err != nil {
			return Result{}, err
		}
		s = stack{name: s.name}
	}

	template := code.render(sharedTemplate)
	if s, err = a.grantKey(ctx, s, template, p.settings); err != nil {
		return Result{}, err
	}
	if s, err = a.deploy(ctx, s, template, p.settings); err != nil {
		return Result{}, err
	}
	if p.managesKey() {
		if err := a.applyKey(ctx, p.settings[installation.TableKey]); err != nil {
			return Result{}, err
		}
	}

	r := Result{
		Layer: s.outputs[installation.LayerOutput], Policy: s.outputs[installation.PolicyOutput], Topic: s.outputs[installation.TopicOutput],
		Dashboard: dashboardURL(a.caller.Partition, a.region, s.outputs[installation.DashboardOutput]),
		Verified:  p.verifies(), email: p.settings[installation.AlertEmail],
	}
	if p.settings[installation.AlertTopic] != "" {
		r.StackTopic = s.outputs[installation.StackTopicOutput]
	}
	if r.StackTopic == "" && r.email != "" && !p.changes(installation.AlertEmail) {
		r.resubscribe = shell.Line("aws", "sns", "subscribe", "--region", a.region, "--topic-arn", r.Topic, "--protocol", "email", "--notification-endpoint", r.email)
	}
	return r, nil
}

// dashboardURL returns a dashboard's address in the AWS console, or "" if it is unknown.
func dashboardURL(partition, region, name string) string {
	console := map[string]string{
		"aws":        "console.aws.amazon.com",
		"aws-cn":     "console.amazonaws.cn",
		"aws-us-gov": "console.amazonaws-us-gov.com",
	}[partition]
	if console == "" || name == "" {
		return ""
	}
	return "https://" + console + "/cloudwatch/home?region=" + region + "#dashboards:name=" + name
}
