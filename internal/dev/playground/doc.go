// Package playground runs a project's jobs locally. Functions run as real processes under a
// Lambda emulator, with DynamoDB, an event bus and run history. A web UI displays the runs and
// injects faults.
//
// One loopback address serves the web UI and all emulated services. Operator commands work
// against it if AWS_ENDPOINT_URL is set to that address. Requests for other AWS services are
// rejected, unless the user chooses a profile to forward them to.
//
// docs/local.md is the users' guide.
package playground
