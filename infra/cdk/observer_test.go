package cdk_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awskms"

	"github.com/solotick/solotick/infra/cdk"
)

// The template assertions fail on a dependency cycle.
func TestFirstTickWaitsForObserver(t *testing.T) {
	w := newWorld(t)
	bus := awsevents.NewEventBus(w.stack, new("Bus"), nil)
	jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{Bus: bus}), w.job(cdk.SingletonJobProps{Bus: bus, Spec: longSpec("long", 0)})}
	jobs[1].Construct.Node().AddDependency(jobs[0].Construct)
	if _, err := cdk.NewObserver(w.stack, "Observer", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	for id, s := range w.resources("AWS::Scheduler::Schedule") {
		want := []string{"ObserverHistory", "ObserverFunctionHistory", "ObserverFailedPolicy"}
		if strings.HasPrefix(id, "Observer") {
			want = []string{"ObserverReadSchedules"}
		}
		for _, prefix := range want {
			if !slices.ContainsFunc(list(s["DependsOn"]), func(d string) bool { return strings.HasPrefix(d, prefix) }) {
				t.Errorf("%s depends on %v, want %s", id, s["DependsOn"], prefix)
			}
		}
	}
}

func TestObserverHasFiveMinutesWithoutLongJob(t *testing.T) {
	w := newWorld(t)
	jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}
	if _, err := cdk.NewObserver(w.stack, "Observer", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}

	isObserver := assertions.Match_StringLikeRegexp(new("detects missed ticks"))
	w.has("AWS::Lambda::Function", map[string]any{"Description": isObserver, "Timeout": 300, "MemorySize": 128})
}

func TestObserverDoesNotReferToJobInDependentStack(t *testing.T) {
	w := newWorld(t)
	home, bus := w.stack, awsevents.NewEventBus(w.stack, new("Bus"), nil)
	w.stack = awscdk.NewStack(awscdk.App_Of(home), new("jobs"), nil)
	jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{Bus: bus})}
	if _, err := cdk.NewObserver(home, "Observer", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Bus: bus, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	template := assertions.Template_FromStack(home, nil)
	template.ResourceCountIs(new("AWS::IAM::ManagedPolicy"), new(0.0))
	template.HasResourceProperties(new("AWS::Scheduler::Schedule"), map[string]any{"ScheduleExpression": "rate(10 minutes)"})
}

// lockAccess returns the permissions of a role for lock items, without the resource.
func (w *world) lockAccess(role string) (all []string) {
	w.Helper()
	for _, permission := range w.permissions(role) {
		if fields := strings.Fields(permission); strings.Contains(permission, "LOCK#") {
			all = append(all, fields[0]+" "+fields[2])
		}
	}
	return all
}

// The deployment that removes a job also updates the policy, and the job's last alert needs its lock.
func TestObserverOfShortJobsOnlyReadsEveryLock(t *testing.T) {
	withObserver := func(w *world) {
		w.Helper()
		jobs := []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}
		if _, err := cdk.NewObserver(w.stack, "Observer", &cdk.ObserverProps{Code: w.code, Locks: w.locks, Jobs: jobs}); err != nil {
			w.Fatal(err)
		}
	}

	for name, test := range map[string]struct {
		deploy    func(*world)
		encrypted bool
	}{
		"separate constructors": {deploy: withObserver},
		"NewDeployment": {deploy: func(w *world) {
			w.stack = awscdk.NewStack(awscdk.Stage_Of(w.stack), new("project"), nil)
			w.deployment(cdk.DeploymentProps{Jobs: []cdk.SingletonJobProps{{Spec: spec, Code: w.code}}})
		}},
		"imported, encrypted table": {encrypted: true, deploy: func(w *world) {
			existing := &cdk.ExistingTable{Name: "shop", PartitionKey: "id", SortKey: "kind", EncryptionKey: awskms.NewKey(w.stack, new("Key"), nil)}
			var err error
			if w.locks, err = cdk.LockTableFromName(w.stack, "Shop", existing); err != nil {
				w.Fatal(err)
			}
			withObserver(w)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			test.deploy(w)

			want := []string{`dynamodb:GetItem {"ForAllValues:StringLike":{"dynamodb:LeadingKeys":"LOCK#*"},"Null":{"dynamodb:LeadingKeys":"false"}}`}
			if got := w.lockAccess("ObserverRole"); !slices.Equal(got, want) {
				t.Errorf("permissions for locks:\n%s\nwant:\n%s", got, want)
			}

			decrypts := slices.ContainsFunc(w.permissions("ObserverRole"), func(p string) bool { return strings.HasPrefix(p, "kms:Decrypt ") })
			if decrypts != test.encrypted {
				t.Errorf("kms:Decrypt is allowed: %t, want %t", decrypts, test.encrypted)
			}
		})
	}
}
