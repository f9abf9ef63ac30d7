package installation

// Parameters of the CloudFormation template.
const (
	CodeBucket          = "CodeBucket"
	LockAccess          = "LockAccess"
	ExistingTable       = "ExistingTable"
	AlertEmail          = "AlertEmail"
	PermissionsBoundary = "PermissionsBoundary"
	TableKey            = "KmsKey"
	AlertTopic          = "AlertTopic"
)

// Patterns for the values of [TableKey] and [AlertTopic]. They exclude key aliases, which can be
// pointed at an untested key, and FIFO topics, to which alarms cannot publish.
const (
	KeyPattern   = `arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+`
	TopicPattern = `arn:[a-z-]+:sns:[a-z0-9-]+:[0-9]{12}:[A-Za-z0-9_-]+`
)

// Values of [LockAccess].
const (
	FunctionAccess = "function" // each function can use only its own locks
	TableAccess    = "table"    // each function can use every lock
)

// Outputs of the templates.
const (
	LayerOutput   = "LayerArn"
	PolicyOutput  = "PolicyArn"
	TopicOutput   = "TopicArn"
	VersionOutput = "Version"
	// StackTopicOutput is the installation's own topic. It differs from TopicOutput if [AlertTopic] is set.
	StackTopicOutput = "StackTopicArn"
	DashboardOutput  = "DashboardName"

	// Only the probe stack has these outputs.
	FunctionOutput = "FunctionArn"
	AlarmOutput    = "AlarmName"
)

// The CLI replaces these placeholders in the CloudFormation templates. Template parameters
// would not work, because a deployment pipeline keeps a parameter's previous value when it
// updates the stack.
const (
	LayerKey    = "@LAYER_KEY@"
	ObserverKey = "@OBSERVER_KEY@"
	Version     = "@VERSION@"
)
