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

// Placeholders that the CLI replaces in the templates. They are not parameters, because a
// pipeline's stack update would keep their previous values.
const (
	LayerKey    = "@LAYER_KEY@"
	ObserverKey = "@OBSERVER_KEY@"
	Version     = "@VERSION@"
)
