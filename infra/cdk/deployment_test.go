package cdk_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/infra/internal/redeploy"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var projectSpecs = []job.Spec{
	{Name: "letters", Schedule: "rate(5 minutes)", FinishWithin: time.Hour},
	{Name: "invoice-reminder", Schedule: "cron(0 2 * * ? *)"},
}

// emptyWorld returns a stack without a lock table, and the properties of projectSpecs.
func emptyWorld(t *testing.T) (*world, cdk.DeploymentProps) {
	t.Helper()
	w := newWorld(t)
	w.stack.Node().TryRemoveChild(jsii.String("Locks"))
	var p cdk.DeploymentProps
	for _, s := range projectSpecs {
		p.Jobs = append(p.Jobs, cdk.SingletonJobProps{Spec: s, Code: w.code})
	}
	return w, p
}

func (w *world) deployment(p cdk.DeploymentProps) *cdk.Deployment {
	w.Helper()
	d, err := cdk.NewDeploymentWithObserver(w.stack, &p, w.code)
	if err != nil {
		w.Fatal(err)
	}
	return d
}

// An app can switch from the separate constructors. A changed logical ID would replace its lock table.
func TestDeploymentMatchesSeparateConstructors(t *testing.T) {
	separate := newWorld(t)
	bus := awsevents.NewEventBus(separate.stack, jsii.String("Bus"), nil)
	var jobs []*cdk.SingletonJob
	for _, s := range projectSpecs {
		jobs = append(jobs, separate.job(cdk.SingletonJobProps{Spec: s, Bus: bus}))
	}
	observer, err := cdk.NewObserver(separate.stack, "Observer", &cdk.ObserverProps{Code: separate.code, Jobs: jobs, Locks: separate.locks, Bus: bus})
	if err != nil {
		t.Fatal(err)
	}
	alarms := awssns.NewTopic(separate.stack, jsii.String("Alarms"), nil)
	if _, err := cdk.NewMonitoring(separate.stack, "Monitoring", &cdk.MonitoringProps{Jobs: jobs, Observer: observer, Topic: alarms}); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(separate.stack, "Manifest", &cdk.ManifestProps{Jobs: jobs, Locks: separate.locks, Bus: bus}); err != nil {
		t.Fatal(err)
	}

	w, p := emptyWorld(t)
	d := w.deployment(p)
	if got, want := w.template().ToJSON(), separate.template().ToJSON(); !reflect.DeepEqual(got, want) {
		t.Errorf("got template\n%v\nwant\n%v", got, want)
	}
	if len(d.Jobs) != 2 || d.Jobs["letters"].Spec.FinishWithin != time.Hour {
		t.Errorf("Jobs = %v, want both jobs by name", d.Jobs)
	}
}

// The recording is from the project of `solotick new report`.
func TestRedeployedProjectKeepsStatefulResources(t *testing.T) {
	w := newProjectWorld(t)
	w.stack = awscdk.NewStack(awscdk.Stage_Of(w.stack), new("report"), nil)
	subscribeEmail(w.deployment(cdk.DeploymentProps{Jobs: []cdk.SingletonJobProps{{Spec: spec, Code: w.code}}}).Topic)

	redeploy.Check(t, "testdata/deployed/project.json", w.template())
}

func TestRetainedAppDeletesRemovedSchedules(t *testing.T) {
	w, p := emptyWorld(t)
	w.deployment(p)
	awscdk.RemovalPolicies_Of(w.stack.Node().Root()).Retain(nil)

	schedules := w.resources("AWS::Scheduler::Schedule")
	if len(schedules) != 3 {
		t.Fatalf("got %d schedules, want one for each job and the observer", len(schedules))
	}
	for id, r := range schedules {
		if r["DeletionPolicy"] != nil || r["UpdateReplacePolicy"] != nil {
			t.Errorf("%s would still fire after its removal: %v", id, r)
		}
	}
	for id, r := range w.resources("AWS::Events::EventBus") {
		if r["DeletionPolicy"] != "Retain" {
			t.Errorf("the app's policy does not apply to %s", id)
		}
	}
}

func TestDeploymentAppliesOptions(t *testing.T) {
	w, p := emptyWorld(t)
	p.Topic = awssns.Topic_FromTopicArn(w.stack, jsii.String("OnCall"), jsii.String("arn:aws:sns:eu-central-1:123456789012:on-call"))
	p.Hosting = cdk.Hosting{Removable: true, Tags: map[string]string{"team": "night"}}
	p.Jobs[1].Hosting = p.Hosting
	p.Jobs[1].Tags = map[string]string{"team": "billing"}
	w.deployment(p)
	if topics, alarms := len(w.resources("AWS::SNS::Topic")), len(w.resources("AWS::CloudWatch::Alarm")); topics != 0 || alarms != 2 {
		t.Errorf("got %d topics and %d alarms, want no topic and two alarms", topics, alarms)
	}
	for _, kind := range []string{"AWS::Lambda::Function", "AWS::DynamoDB::GlobalTable", "AWS::Events::EventBus", "AWS::CloudWatch::Alarm", "AWS::SSM::Parameter"} {
		for id, r := range w.resources(kind) {
			want := `"night"`
			if strings.HasPrefix(id, "invoicereminder") {
				want = `"billing"`
			}
			if text, err := json.Marshal(r); err != nil || !strings.Contains(string(text), want) || r["DeletionPolicy"] != nil && r["DeletionPolicy"] != "Delete" {
				t.Errorf("%s is retained or lacks the tag %s: %s (%v)", id, want, text, err)
			}
		}
	}
}

func TestDeploymentRejectsInvalidProps(t *testing.T) {
	for want, change := range map[string]func(*world, *cdk.DeploymentProps){
		"stack must not be nil": func(w *world, _ *cdk.DeploymentProps) { w.stack = nil },
		"Jobs is empty":         func(_ *world, p *cdk.DeploymentProps) { p.Jobs = nil },
		"Jobs[1]":               func(_ *world, p *cdk.DeploymentProps) { p.Jobs[1].Spec = job.Spec{} },
		"Locks or Bus":          func(w *world, p *cdk.DeploymentProps) { p.Jobs[0].Locks = w.locks },
		"letters":               func(_ *world, p *cdk.DeploymentProps) { p.Jobs[1] = p.Jobs[0] },
		"invalid SOLOTICK_ALERT_AFTER": func(_ *world, p *cdk.DeploymentProps) {
			p.Jobs[0].Environment = map[string]string{"SOLOTICK_ALERT_AFTER": "90"}
		},
		"'Bus'": func(w *world, _ *cdk.DeploymentProps) {
			awscdk.NewCfnWaitConditionHandle(w.stack, jsii.String("Bus"), nil)
		},
	} {
		w, p := emptyWorld(t)
		change(w, &p)
		if d, err := cdk.NewDeployment(w.stack, &p); d != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, %v; want an error about %s", d, err, want)
		}
	}
}
