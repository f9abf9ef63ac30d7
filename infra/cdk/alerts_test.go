package cdk_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/installation"
)

// monitored creates an observer and n partitioned jobs, and returns MonitoringProps for them.
func (w *world) monitored(n int) cdk.MonitoringProps {
	w.Helper()
	bus := awsevents.NewEventBus(w.stack, jsii.String("Bus"), nil)
	p := cdk.MonitoringProps{Topic: awssns.NewTopic(w.stack, jsii.String("Topic"), nil)}
	for i := range n {
		s := spec
		s.Name = fmt.Sprint("nightly-report-", i)
		s.FinishWithin, s.Partitions, s.CatchUp, s.Retries = time.Hour, 4, 0, 0
		p.Jobs = append(p.Jobs, w.job(cdk.SingletonJobProps{Spec: s, Bus: bus}))
	}
	p.Observer = w.observer("Observer", p.Jobs, bus)
	return p
}

func (w *world) observer(id string, jobs []*cdk.SingletonJob, bus awsevents.IEventBus) *cdk.Observer {
	w.Helper()
	o, err := cdk.NewObserver(w.stack, id, &cdk.ObserverProps{Code: w.code, Locks: w.locks, Jobs: jobs, Bus: bus})
	if err != nil {
		w.Fatal(err)
	}
	return o
}

// checkPolicySizes checks that each IAM policy fits its size limit, even if every ARN has the maximum length.
func checkPolicySizes(t *testing.T, template assertions.Template) {
	t.Helper()
	reference := regexp.MustCompile(`\{"Fn::GetAtt":[^}]*\}|\{"Fn::Join":.*?\]\]\}`)
	arn := strings.Repeat("x", len(`"arn:aws:scheduler:ap-southeast-1:111122223333:schedule/default/"`)+64)

	for kind, limit := range map[string]int{"AWS::IAM::Policy": 10240, "AWS::IAM::ManagedPolicy": 6144} {
		for id, r := range *template.FindResources(&kind, nil) {
			policy, err := json.Marshal((*r)["Properties"].(map[string]any)["PolicyDocument"])
			if err != nil {
				t.Fatal(err)
			}
			if size := len(reference.ReplaceAllString(string(policy), arn)); size > limit {
				t.Errorf("%s has %d characters, want at most %d", id, size, limit)
			}
		}
	}
}

func TestMonitoringFits38LongJobs(t *testing.T) {
	w := newWorld(t)
	p := w.monitored(38)
	if _, err := cdk.NewMonitoring(w.stack, "Monitoring", &p); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: p.Jobs}); err != nil {
		t.Fatal(err)
	}
	template := w.template() // synthesis enforces the resource limit
	text, err := json.MarshalIndent(template.ToJSON(), "", " ")
	if err != nil || len(text) > 1_000_000 {
		t.Fatalf("template has %d bytes, want at most 1 MB (%v)", len(text), err)
	}
	checkPolicySizes(t, template) // the observer's policies list every job that sets FinishWithin
	for part, want := range map[string]int{
		`"AWS::CloudWatch::Alarm"`: 2, `"AWS::Logs::MetricFilter"`: 1, `"AWS::CloudWatch::Dashboard"`: 1, `"sns:Publish"`: 1,
		installation.TopicVariable: 1, installation.LayerVariable: 0, "lambda:ListFunctions": 0, "no_metrics": len(p.Jobs),
		`"solotick.alerts"`: 1, `"lambda:ListTags"`: 1, installation.AlertBusVariable: 1, `"SOLOTICK_ALERT_TAG": "team"`: 1, `\"alerts\":`: len(p.Jobs) / 2,
	} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("%s occurs %d times, want %d", part, got, want)
		}
	}
}

func TestMonitoringRejectsIncompleteProps(t *testing.T) {
	for name, change := range map[string]func(*world, *cdk.MonitoringProps){
		"Topic":            func(_ *world, p *cdk.MonitoringProps) { p.Topic = nil },
		"invalid AlertTag": func(_ *world, p *cdk.MonitoringProps) { p.AlertTag = "team?" },
		"job 0 is nil":     func(_ *world, p *cdk.MonitoringProps) { p.Jobs = []*cdk.SingletonJob{nil} },
		"no Bus": func(w *world, p *cdk.MonitoringProps) {
			p.Jobs = []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}
			p.Observer = w.observer("Other", p.Jobs, nil)
		},
		"Observer": func(_ *world, p *cdk.MonitoringProps) { p.Observer = nil },
		"ObserverProps.Jobs": func(w *world, p *cdk.MonitoringProps) {
			p.Jobs = append(p.Jobs, w.job(cdk.SingletonJobProps{}))
		},
		"NewManifest": func(w *world, p *cdk.MonitoringProps) {
			if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: p.Jobs}); err != nil {
				w.Fatal(err)
			}
		},
	} {
		w := newWorld(t)
		p := w.monitored(1)
		change(w, &p)
		if _, err := cdk.NewMonitoring(w.stack, "Monitoring", &p); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want an error about %s", err, name)
		}
	}
}

func TestSecondMonitoringCannotRedirectAlerts(t *testing.T) {
	const routing = "alert routing: https://github.com/solotick/solotick/blob/main/docs/alerts.md#pagers"
	imported := func(w *world, id, name string) awssns.ITopic {
		return awssns.Topic_FromTopicArn(w.stack, &id, new("arn:aws:sns:eu-central-1:123456789012:"+name))
	}
	for name, test := range map[string]struct {
		change func(w *world, first, second *cdk.MonitoringProps)
		want   string // in the error; empty if the call succeeds
	}{
		"same settings": {func(*world, *cdk.MonitoringProps, *cdk.MonitoringProps) {}, ""},
		"same topic, imported twice": {func(w *world, first, second *cdk.MonitoringProps) {
			first.Topic = imported(w, "A", "billing")
			second.Topic = imported(w, "B", "billing")
		}, ""},
		"another topic": {func(w *world, _, second *cdk.MonitoringProps) {
			second.Topic = awssns.NewTopic(w.stack, new("Billing"), nil)
		}, routing},
		"another imported topic": {func(w *world, first, second *cdk.MonitoringProps) {
			first.Topic = imported(w, "A", "billing")
			second.Topic = imported(w, "B", "shipping")
		}, routing},
		"another topic and observer": {func(w *world, _, second *cdk.MonitoringProps) {
			second.Topic = imported(w, "B", "billing")
			second.Jobs = []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}
			second.Observer = w.observer("Other", second.Jobs, awsevents.NewEventBus(w.stack, new("OtherBus"), nil))
		}, routing},
		"another topic and stack": {func(w *world, _, second *cdk.MonitoringProps) {
			w.stack = awscdk.NewStack(awscdk.Stage_Of(w.stack), new("billing"), nil)
			second.Topic = awssns.NewTopic(w.stack, new("Topic"), nil)
		}, routing},
		"another tag":     {func(_ *world, _, second *cdk.MonitoringProps) { second.AlertTag = "owner" }, `AlertTag "owner"`},
		"another command": {func(_ *world, _, second *cdk.MonitoringProps) { second.Command = "ops" }, `Command "ops"`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			stack := w.stack
			first := w.monitored(1)
			second := first
			test.change(w, &first, &second)
			if _, err := cdk.NewMonitoring(stack, "First", &first); err != nil {
				t.Fatal(err)
			}

			_, err := cdk.NewMonitoring(w.stack, "Second", &second)
			if (err != nil) != (test.want != "") || !strings.Contains(fmt.Sprint(err), test.want) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

func TestAlertAfterReachesObserverAndManifest(t *testing.T) {
	w := newWorld(t)
	bus := awsevents.NewEventBus(w.stack, jsii.String("Bus"), nil)
	p := cdk.MonitoringProps{Topic: awssns.NewTopic(w.stack, jsii.String("Topic"), nil)}
	for name, value := range map[string]string{"delayed": "2 hours", "default": ""} {
		s := spec
		s.Name = name
		p.Jobs = append(p.Jobs, w.job(cdk.SingletonJobProps{Spec: s, Bus: bus, Environment: map[string]string{"SOLOTICK_ALERT_AFTER": value}}))
	}
	p.Observer = w.observer("Observer", p.Jobs, bus)
	if _, err := cdk.NewMonitoring(w.stack, "Monitoring", &p); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: p.Jobs, Bus: bus}); err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[string]string{"AWS::Scheduler::Schedule": `"alert_after_s":7200`, "AWS::SSM::Parameter": `"alert_after":7200000000000`} {
		if text := fmt.Sprint(w.resources(kind)); !strings.Contains(text, want) || strings.Count(text, "alert_after") != 1 {
			t.Errorf("want %s only for the delayed job in %s", want, text)
		}
	}
}

// The package comment tells users to import an encrypted topic in this way.
func TestObserverCanUseKeyOfImportedTopic(t *testing.T) {
	const key = "arn:aws:kms:eu-central-1:123456789012:key/11111111-2222-3333-4444-555555555555"
	w, p := emptyWorld(t)
	p.Topic = awssns.Topic_FromTopicAttributes(w.stack, new("OnCall"), &awssns.TopicAttributes{
		TopicArn: new("arn:aws:sns:eu-central-1:123456789012:on-call"),
		KeyArn:   new(key),
	})
	d := w.deployment(p)

	w.has("AWS::IAM::Policy", map[string]any{
		"Roles": []any{cdk.ResolveIn(w.stack, d.Observer.Lambda.Role().RoleName())},
		"PolicyDocument": map[string]any{"Statement": assertions.Match_ArrayWith(&[]any{
			map[string]any{"Effect": "Allow", "Action": []any{"kms:Decrypt", "kms:GenerateDataKey*"}, "Resource": key},
		})},
	})
}
