package cdk_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// notSimulated has the reason for each field of a deployed job that the simulation omits.
var notSimulated = map[string]string{
	"ObserverRule":     "only `solotick check` reads it, and the simulation calls the observer without a rule",
	"ObserverSchedule": "only `solotick check` reads it, and the simulation's clock starts the observer's checks",
}

// The tests of commands and alerts run on simulated jobs. If those lack a field, such as the log group, the tests
// miss the code that every deployed job uses.
func TestSimulatedJobResemblesDeployedJob(t *testing.T) {
	w, props := emptyWorld(t)
	after := job.Spec{Name: "summary", After: "letters", FinishWithin: time.Hour}
	props.Jobs = append(props.Jobs, cdk.SingletonJobProps{Spec: after, Code: w.code})
	w.deployment(props)
	deployed := w.manifest().Jobs

	omitted := map[string]bool{}
	for i, p := range props.Jobs {
		simulated := reflect.ValueOf(accounttest.AsDeployed(manifest.Job{Spec: p.Spec}))

		for field, want := range reflect.ValueOf(deployed[i]).Fields() {
			got := simulated.FieldByIndex(field.Index)
			switch {
			case fieldResembles(got, want):
			case got.IsZero() && notSimulated[field.Name] != "":
				omitted[field.Name] = true
			default:
				t.Errorf("job %s: %s is %#v in the simulation, but %#v if deployed: update accounttest.AsDeployed, or give a reason in notSimulated",
					p.Spec.Name, field.Name, got, want)
			}
		}
	}

	for name := range notSimulated {
		if !omitted[name] {
			t.Errorf("the simulation does not omit %s: remove it from notSimulated", name)
		}
	}
}

// fieldResembles compares only the presence of a string, because CloudFormation generates the resources' names.
func fieldResembles(a, b reflect.Value) bool {
	if a.Kind() == reflect.String {
		return a.IsZero() == b.IsZero()
	}
	return reflect.DeepEqual(a.Interface(), b.Interface())
}
