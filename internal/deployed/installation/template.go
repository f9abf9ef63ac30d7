package installation

// Parameters of the CloudFormation template.
const (
	CodeBucket          = "CodeBucket"
	LockAccess          = "LockAccess"
	ExistingTable       = "ExistingTable"
	AlertEmail          = "AlertEmail"
	PermissionsBoundary = "PermissionsBoundary"
)

// Values of [LockAccess].
const (
	FunctionAccess = "function" // each function can use only its own locks
	TableAccess    = "table"    // each function can use every lock
)

// Outputs of the templates.
const (
	LayerOutput    = "LayerArn"
	PolicyOutput   = "PolicyArn"
	TopicOutput    = "TopicArn"
	VersionOutput  = "Version"
	FunctionOutput = "FunctionArn" // only the probe stack has this output
)

// The CLI replaces these placeholders in the CloudFormation templates. Template parameters
// would not work, because a deployment pipeline keeps a parameter's previous value when it
// updates the stack.
const (
	LayerKey    = "@LAYER_KEY@"
	ObserverKey = "@OBSERVER_KEY@"
	Version     = "@VERSION@"
)
