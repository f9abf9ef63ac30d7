// Package program uses every name that a release exported. `make compat` compiles it.
package program

import (
	awscdk "github.com/aws/aws-cdk-go/awscdk/v2"
	awscloudwatch "github.com/aws/aws-cdk-go/awscdk/v2/awscloudwatch"
	awsdynamodb "github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"
	awsec2 "github.com/aws/aws-cdk-go/awscdk/v2/awsec2"
	awsevents "github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	awsiam "github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	awskms "github.com/aws/aws-cdk-go/awscdk/v2/awskms"
	awslambda "github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	awslogs "github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	awsscheduler "github.com/aws/aws-cdk-go/awscdk/v2/awsscheduler"
	awssns "github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	awssqs "github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	constructs "github.com/aws/constructs-go/constructs/v10"
	cdk "github.com/solotick/solotick/infra/cdk"
	job "github.com/solotick/solotick/lockkit/singleton/job"
	time "time"
)

// Types for comparing untyped constants.
type (
	text   string
	whole  int64
	number float64
	truth  bool
)

// Package github.com/solotick/solotick/infra/cdk.
var _ = func(v cdk.Alarm) {
	_ = cdk.Alarm{What: v.What, Type: v.Type, Heading: v.Heading, Metric: v.Metric, Periods: v.Periods}
	_ = v == v
	var _ *string = &v.What
	var _ *string = &v.Type
	var _ *string = &v.Heading
	var _ *awscloudwatch.IMetric = &v.Metric
	var _ *int = &v.Periods
}
var _ = func(v cdk.CheckRoleProps) {
	_ = cdk.CheckRoleProps{Locks: v.Locks, Jobs: v.Jobs, AssumedBy: v.AssumedBy, PermissionsBoundary: v.PermissionsBoundary}
	var _ **cdk.LockTable = &v.Locks
	var _ *[]*cdk.SingletonJob = &v.Jobs
	var _ *awsiam.IPrincipal = &v.AssumedBy
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
}
var _ = func(v cdk.Deployment) {
	_ = cdk.Deployment{Locks: v.Locks, Bus: v.Bus, Topic: v.Topic, Jobs: v.Jobs, Observer: v.Observer, Monitoring: v.Monitoring}
	var _ **cdk.LockTable = &v.Locks
	var _ *awsevents.IEventBus = &v.Bus
	var _ *awssns.ITopic = &v.Topic
	var _ *map[string]*cdk.SingletonJob = &v.Jobs
	var _ **cdk.Observer = &v.Observer
	var _ **cdk.Monitoring = &v.Monitoring
}
var _ = func(v cdk.DeploymentProps) {
	_ = cdk.DeploymentProps{Jobs: v.Jobs, Topic: v.Topic, JobAlarms: v.JobAlarms, Hosting: v.Hosting}
	var _ *[]cdk.SingletonJobProps = &v.Jobs
	var _ *awssns.ITopic = &v.Topic
	var _ *bool = &v.JobAlarms
	var _ *cdk.Hosting = &v.Hosting
	var _ *awslambda.Architecture = &v.Architecture
	var _ *bool = &v.Tracing
	var _ *awslogs.RetentionDays = &v.LogRetention
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *awsec2.IVpc = &v.Vpc
	var _ **awsec2.SubnetSelection = &v.VpcSubnets
	var _ *[]awsec2.ISecurityGroup = &v.SecurityGroups
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
	var _ *map[string]string = &v.Tags
	var _ *bool = &v.Removable
}
var _ = func(v cdk.ExistingTable) {
	_ = cdk.ExistingTable{Name: v.Name, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute, EncryptionKey: v.EncryptionKey}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
	var _ *awskms.IKey = &v.EncryptionKey
}
var _ = func(v cdk.Function) {
	_ = cdk.Function{Construct: v.Construct, Lambda: v.Lambda, Logs: v.Logs, Failed: v.Failed}
	_ = v == v
	var _ *constructs.Construct = &v.Construct
	var _ *awslambda.Function = &v.Lambda
	var _ *awslogs.LogGroup = &v.Logs
	var _ *awssqs.Queue = &v.Failed
}
var _ func(*cdk.Function, string, awsevents.IEventBus) (awsevents.CfnRule, error) = (*cdk.Function).Consume
var _ func(*cdk.Function, string, cdk.Schedule) awsscheduler.CfnSchedule = (*cdk.Function).Every
var _ = func(v cdk.FunctionProps) {
	_ = cdk.FunctionProps{Description: v.Description, Code: v.Code, Timeout: v.Timeout, MemoryMB: v.MemoryMB, Environment: v.Environment, Retries: v.Retries, MaxAge: v.MaxAge, Hosting: v.Hosting}
	var _ *string = &v.Description
	var _ *string = &v.Code
	var _ *time.Duration = &v.Timeout
	var _ *int = &v.MemoryMB
	var _ *map[string]string = &v.Environment
	var _ *int = &v.Retries
	var _ *time.Duration = &v.MaxAge
	var _ *cdk.Hosting = &v.Hosting
	var _ *awslambda.Architecture = &v.Architecture
	var _ *bool = &v.Tracing
	var _ *awslogs.RetentionDays = &v.LogRetention
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *awsec2.IVpc = &v.Vpc
	var _ **awsec2.SubnetSelection = &v.VpcSubnets
	var _ *[]awsec2.ISecurityGroup = &v.SecurityGroups
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
	var _ *map[string]string = &v.Tags
	var _ *bool = &v.Removable
}
var _ = func(v cdk.Hosting) {
	_ = cdk.Hosting{Architecture: v.Architecture, Tracing: v.Tracing, LogRetention: v.LogRetention, EncryptionKey: v.EncryptionKey, Vpc: v.Vpc, VpcSubnets: v.VpcSubnets, SecurityGroups: v.SecurityGroups, PermissionsBoundary: v.PermissionsBoundary, Tags: v.Tags, Removable: v.Removable}
	var _ *awslambda.Architecture = &v.Architecture
	var _ *bool = &v.Tracing
	var _ *awslogs.RetentionDays = &v.LogRetention
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *awsec2.IVpc = &v.Vpc
	var _ **awsec2.SubnetSelection = &v.VpcSubnets
	var _ *[]awsec2.ISecurityGroup = &v.SecurityGroups
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
	var _ *map[string]string = &v.Tags
	var _ *bool = &v.Removable
}
var _ = func(v cdk.LockTable) {
	_ = cdk.LockTable{Construct: v.Construct, Table: v.Table, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute}
	_ = v == v
	var _ *constructs.Construct = &v.Construct
	var _ *awsdynamodb.ITableV2 = &v.Table
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
}
var _ func(*cdk.LockTable) map[string]string = (*cdk.LockTable).Environment
var _ func(*cdk.LockTable, awsiam.IGrantable, ...string) = (*cdk.LockTable).GrantHistory
var _ func(*cdk.LockTable, awsiam.IGrantable, string) = (*cdk.LockTable).GrantLock
var _ func(constructs.Construct, string, *cdk.ExistingTable) (*cdk.LockTable, error) = cdk.LockTableFromName
var _ = func(v cdk.LockTableProps) {
	_ = cdk.LockTableProps{Removable: v.Removable, EncryptionKey: v.EncryptionKey, Tags: v.Tags}
	var _ *bool = &v.Removable
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *map[string]string = &v.Tags
}
var _ = func(v cdk.ManifestProps) {
	_ = cdk.ManifestProps{Locks: v.Locks, Bus: v.Bus, Jobs: v.Jobs}
	var _ **cdk.LockTable = &v.Locks
	var _ *awsevents.IEventBus = &v.Bus
	var _ *[]*cdk.SingletonJob = &v.Jobs
}
var _ = map[bool]int{false: 0, cdk.MetricAlive == text("Alive"): 1}
var _ = map[bool]int{false: 0, cdk.MetricLooks == text("Looks"): 1}
var _ = map[bool]int{false: 0, cdk.MetricOverdue == text("Overdue"): 1}
var _ = map[bool]int{false: 0, cdk.MetricRuns == text("Runs"): 1}
var _ = map[bool]int{false: 0, cdk.MetricTakenOver == text("TakenOver"): 1}
var _ = map[bool]int{false: 0, cdk.MetricUnpublished == text("Unpublished"): 1}
var _ = map[bool]int{false: 0, cdk.MetricWaited == text("WaitedMs"): 1}
var _ = func(v cdk.Monitoring) {
	_ = cdk.Monitoring{Construct: v.Construct, Alarms: v.Alarms, Dashboard: v.Dashboard}
	var _ *constructs.Construct = &v.Construct
	var _ *[]awscloudwatch.Alarm = &v.Alarms
	var _ *awscloudwatch.Dashboard = &v.Dashboard
}
var _ func(*cdk.Monitoring, string, cdk.Alarm) awscloudwatch.Alarm = (*cdk.Monitoring).Add
var _ = func(v cdk.MonitoringProps) {
	_ = cdk.MonitoringProps{Jobs: v.Jobs, Observer: v.Observer, Topic: v.Topic, Command: v.Command, Shared: v.Shared, AlertTag: v.AlertTag}
	var _ *[]*cdk.SingletonJob = &v.Jobs
	var _ **cdk.Observer = &v.Observer
	var _ *awssns.ITopic = &v.Topic
	var _ *string = &v.Command
	var _ *bool = &v.Shared
	var _ *string = &v.AlertTag
}
var _ func(constructs.Construct) string = cdk.Namespace
var _ func(constructs.Construct, string, *cdk.CheckRoleProps) (awsiam.Role, error) = cdk.NewCheckRole
var _ func(awscdk.Stack, *cdk.DeploymentProps) (*cdk.Deployment, error) = cdk.NewDeployment
var _ func(constructs.Construct, string, *cdk.FunctionProps) (*cdk.Function, error) = cdk.NewFunction
var _ func(constructs.Construct, string, *cdk.LockTableProps) (*cdk.LockTable, error) = cdk.NewLockTable
var _ func(constructs.Construct, string, *cdk.ManifestProps) error = cdk.NewManifest
var _ func(constructs.Construct, string, *cdk.MonitoringProps) (*cdk.Monitoring, error) = cdk.NewMonitoring
var _ func(constructs.Construct, string, *cdk.ObserverProps) (*cdk.Observer, error) = cdk.NewObserver
var _ func(constructs.Construct, string, *cdk.SingletonJobProps) (*cdk.SingletonJob, error) = cdk.NewSingletonJob
var _ = func(v cdk.Observer) {
	_ = cdk.Observer{Function: v.Function}
	var _ **cdk.Function = &v.Function
}
var _ func(cdk.Observer, string, awsevents.IEventBus) (awsevents.CfnRule, error) = cdk.Observer.Consume
var _ func(cdk.Observer, string, cdk.Schedule) awsscheduler.CfnSchedule = cdk.Observer.Every
var _ = func(v cdk.ObserverProps) {
	_ = cdk.ObserverProps{Code: v.Code, Locks: v.Locks, Jobs: v.Jobs, Bus: v.Bus, DiscoverLayer: v.DiscoverLayer, Hosting: v.Hosting}
	var _ *string = &v.Code
	var _ **cdk.LockTable = &v.Locks
	var _ *[]*cdk.SingletonJob = &v.Jobs
	var _ *awsevents.IEventBus = &v.Bus
	var _ *string = &v.DiscoverLayer
	var _ *cdk.Hosting = &v.Hosting
	var _ *awslambda.Architecture = &v.Architecture
	var _ *bool = &v.Tracing
	var _ *awslogs.RetentionDays = &v.LogRetention
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *awsec2.IVpc = &v.Vpc
	var _ **awsec2.SubnetSelection = &v.VpcSubnets
	var _ *[]awsec2.ISecurityGroup = &v.SecurityGroups
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
	var _ *map[string]string = &v.Tags
	var _ *bool = &v.Removable
}
var _ = map[bool]int{false: 0, cdk.PartitionKey == text("pk"): 1}
var _ = func(v cdk.Schedule) {
	_ = cdk.Schedule{Description: v.Description, Expression: v.Expression, TimeZone: v.TimeZone, FlexibleWindow: v.FlexibleWindow, Input: v.Input, MaxAge: v.MaxAge, Disabled: v.Disabled}
	_ = v == v
	var _ *string = &v.Description
	var _ *string = &v.Expression
	var _ *string = &v.TimeZone
	var _ *time.Duration = &v.FlexibleWindow
	var _ *string = &v.Input
	var _ *time.Duration = &v.MaxAge
	var _ *bool = &v.Disabled
}
var _ = func(v cdk.SingletonJob) {
	_ = cdk.SingletonJob{Construct: v.Construct, Spec: v.Spec, Function: v.Function, Schedule: v.Schedule, Undelivered: v.Undelivered, Failed: v.Failed, Logs: v.Logs}
	_ = v == v
	var _ *constructs.Construct = &v.Construct
	var _ *job.Spec = &v.Spec
	var _ *awslambda.Function = &v.Function
	var _ *awsscheduler.CfnSchedule = &v.Schedule
	var _ *awssqs.Queue = &v.Undelivered
	var _ *awssqs.Queue = &v.Failed
	var _ *awslogs.ILogGroup = &v.Logs
}
var _ func(*cdk.SingletonJob, string, awscdk.Duration) awscloudwatch.Metric = (*cdk.SingletonJob).Outcome
var _ = func(v cdk.SingletonJobProps) {
	_ = cdk.SingletonJobProps{Spec: v.Spec, Locks: v.Locks, Code: v.Code, Function: v.Function, FunctionLogs: v.FunctionLogs, Wrapper: v.Wrapper, Environment: v.Environment, Bus: v.Bus, Disabled: v.Disabled, FlexibleWindow: v.FlexibleWindow, Hosting: v.Hosting}
	var _ *job.Spec = &v.Spec
	var _ **cdk.LockTable = &v.Locks
	var _ *string = &v.Code
	var _ *awslambda.Function = &v.Function
	var _ *awslogs.ILogGroup = &v.FunctionLogs
	var _ **cdk.Wrapper = &v.Wrapper
	var _ *map[string]string = &v.Environment
	var _ *awsevents.IEventBus = &v.Bus
	var _ *bool = &v.Disabled
	var _ *time.Duration = &v.FlexibleWindow
	var _ *cdk.Hosting = &v.Hosting
	var _ *awslambda.Architecture = &v.Architecture
	var _ *bool = &v.Tracing
	var _ *awslogs.RetentionDays = &v.LogRetention
	var _ *awskms.IKey = &v.EncryptionKey
	var _ *awsec2.IVpc = &v.Vpc
	var _ **awsec2.SubnetSelection = &v.VpcSubnets
	var _ *[]awsec2.ISecurityGroup = &v.SecurityGroups
	var _ *awsiam.IManagedPolicy = &v.PermissionsBoundary
	var _ *map[string]string = &v.Tags
	var _ *bool = &v.Removable
}
var _ = map[bool]int{false: 0, cdk.SortKey == text("sk"): 1}
var _ = map[bool]int{false: 0, cdk.TTLAttribute == text("expires"): 1}
var _ = func(v cdk.Wrapper) {
	_ = cdk.Wrapper{FenceDynamoDB: v.FenceDynamoDB, Event: v.Event, Code: v.Code, Partitioned: v.Partitioned, Final: v.Final}
	var _ *bool = &v.FenceDynamoDB
	var _ *map[string]any = &v.Event
	var _ *string = &v.Code
	var _ *bool = &v.Partitioned
	var _ *bool = &v.Final
}
