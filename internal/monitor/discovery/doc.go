// Package discovery finds the scheduled Lambda functions in an account and Region, and derives
// the installation's jobs from them. The observer and the CLI share it. It only reads.
//
// It finds recurring EventBridge rules and schedules whose target is a function. For its limits, see
// docs/limits.md and docs/permissions.md#functions-and-schedules.
package discovery
