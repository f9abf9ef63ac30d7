package cdk_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestJobWithAfterHasNoSchedule(t *testing.T) {
	w := newWorld(t)
	bus := awsevents.NewEventBus(w.stack, new("Bus"), nil)
	mail := w.job(cdk.SingletonJobProps{Bus: bus, Spec: job.Spec{Name: "mail", After: "report", FinishWithin: time.Hour}})
	_, err := cdk.NewObserver(w.stack, "Partial", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Bus: bus, Jobs: []*cdk.SingletonJob{mail}})
	if !strings.Contains(fmt.Sprint(err), `unknown job "report"`) {
		t.Errorf("an observer without the upstream job: got %v", err)
	}
	jobs := []*cdk.SingletonJob{mail, w.job(cdk.SingletonJobProps{Bus: bus})}
	topic := awssns.NewTopic(w.stack, new("Topic"), nil)
	if _, err := cdk.NewMonitoring(w.stack, "Monitoring", &cdk.MonitoringProps{Observer: w.observer("Observer", jobs, bus), Topic: topic}); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	if _, err := cdk.NewCheckRole(w.stack, "Checker", &cdk.CheckRoleProps{Locks: w.locks, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	for id := range w.resources("AWS::Scheduler::Schedule") {
		if strings.HasPrefix(id, "mail") {
			t.Errorf("the job has the schedule %s", id)
		}
	}
	if got := strings.Join(w.permissions("mailRole"), "\n"); !strings.Contains(got, "LOCK#mail") || strings.Contains(got, "LOCK#report") {
		t.Errorf("the job must have access only to its own lock:\n%s", got)
	}
}

func TestCatchUpThatCanDropUpstreamDataWarns(t *testing.T) {
	w := newWorld(t)
	bus := awsevents.NewEventBus(w.stack, new("Bus"), nil)
	jobs := []*cdk.SingletonJob{
		w.job(cdk.SingletonJobProps{Bus: bus, Spec: job.Spec{Name: "import", Schedule: "cron(0 2 * * ? *)"}}),
		w.job(cdk.SingletonJobProps{Bus: bus, Spec: job.Spec{Name: "mail", After: "import", FinishWithin: time.Hour, CatchUp: 2 * time.Hour}}),
	}
	if _, err := cdk.NewObserver(w.stack, "Observer", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	assertions.Annotations_FromStack(w.stack).HasWarning(new("/stack/mail"), assertions.Match_StringLikeRegexp(new("raise CatchUp to 25h")))
}
