package cdk

import (
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsssm"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/contract/manifest"
)

// maxManifestPart is Parameter Store's limit of 8 KB, minus room for generated resource names.
const maxManifestPart = 7600

// ManifestProps configures [NewManifest]. Locks is required.
type ManifestProps struct {
	Locks *LockTable
	Bus   awsevents.IEventBus // the jobs' event bus, if any
	Jobs  []*SingletonJob
}

// NewManifest stores the stack's resource names in Parameter Store, where `solotick --stack`
// reads them. Each parameter describes up to two jobs.
func NewManifest(scope constructs.Construct, id string, props *ManifestProps) (err error) {
	defer recoverError("NewManifest", id, &err, func() {})
	if err := checkScope("NewManifest", scope, id); err != nil {
		return err
	}
	if props == nil || props.Locks == nil || props.Locks.Table == nil {
		return errors.New("cdk: NewManifest: Locks is nil: pass the result of NewLockTable or LockTableFromName")
	}

	locks := props.Locks
	m := manifest.Manifest{Table: manifest.Table{Name: *locks.Table.TableName(), PartitionKey: locks.PartitionKey, SortKey: locks.SortKey, TTLAttribute: locks.TTLAttribute}}
	m.Version = version.Own(version.Module)
	if props.Bus != nil {
		m.Bus = busReference(scope, props.Bus)
	}

	for i, j := range props.Jobs {
		if j == nil {
			return fmt.Errorf("cdk: NewManifest: job %d is nil: check the error returned by NewSingletonJob", i)
		}
		if err := j.listInManifest(scope); err != nil {
			return fmt.Errorf("cdk: NewManifest: %w", err)
		}
		m.Jobs = append(m.Jobs, j.manifest())
		j.inManifest = true
		if o := j.alertsFrom; o != nil && sameStack(scope, o.Construct) { // a reference to another stack could form a cycle
			m.Alerts = *o.Lambda.FunctionName()
			m.Topic = *o.topic.TopicArn()
		}
	}

	// The resource names in m are still CDK tokens. CloudFormation fills in the real names during
	// deployment.
	parameters, err := m.Parameters(*awscdk.Stack_Of(scope).StackName())
	if err != nil {
		return err
	}
	for _, p := range parameters {
		if len(p.Value) > maxManifestPart {
			part, err := manifest.Read([]manifest.Parameter{p})
			if err != nil {
				return err
			}
			return fmt.Errorf("cdk: NewManifest: job %q needs %d bytes in Parameter Store: must be at most %d; shorten Wrapper.Event", part.Jobs[0].Spec.Name, len(p.Value), maxManifestPart)
		}
	}

	parts := constructs.NewConstruct(scope, jsii.String(id))
	for i, p := range parameters {
		awsssm.NewStringParameter(parts, jsii.String(fmt.Sprint("Part", i+1)), &awsssm.StringParameterProps{
			ParameterName: jsii.String(p.Name),
			SimpleName:    jsii.Bool(false), // the CDK cannot tell that the name is a path if the stack's name is a token
			Description:   jsii.String("job manifest for the solotick CLI"),
			StringValue:   jsii.String(p.Value),
			Tier:          awsssm.ParameterTier_INTELLIGENT_TIERING, // free up to 4 KB
		})
	}
	return checkStackSize(scope)
}

func (j *SingletonJob) manifest() manifest.Job {
	m := manifest.Job{
		Spec: j.Spec, Function: *j.Function.FunctionName(), Schedule: j.scheduleName(),
		Failed: *j.Failed.QueueUrl(), Undelivered: *j.Undelivered.QueueUrl(), Window: j.window, Disabled: j.overdue.Disabled,
		NoMetrics: j.alertsFrom != nil, AlertAfter: time.Duration(j.overdue.AlertAfter * float64(time.Second)),
	}

	if j.wrapper != nil {
		m.Language = language(j.Function)
		if len(j.wrapper.Event) > 0 {
			m.Event = j.wrapper.Event
		}
	}
	if c := j.continuations; c != nil {
		m.Observer = *c.observer.Lambda.FunctionName()
		m.ObserverRule = *c.observer.rule.AttrArn()
		m.ObserverSchedule = *c.observer.schedule
	}
	if j.Logs != nil {
		m.Logs = *j.Logs.LogGroupName()
	}
	return m
}
