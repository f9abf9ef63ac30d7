// Package wiring builds a function's dependencies at cold start: the DynamoDB client, lock
// table, event bus and run logger. docs/configuration.md lists the environment variables that
// it reads.
//
// # Ignored values
//
// A custom endpoint overrides the FIPS and dual-stack settings. In a function, solotick's AWS clients
// never use a profile or the instance metadata service.
//
// An adopted function can have variables that are meant for its own code. Some invalid values
// therefore do not fail a run:
//
//   - An adopted function ignores a malformed DYNAMODB_ENDPOINT. On AWS, it also ignores a loopback
//     address in that variable.
//   - The wrapper and Wrap ignore invalid logging variables.
//   - If an SDK variable is invalid, such as AWS_RETRY_MODE=legacy, the wrapper and Wrap keep only the
//     SDK's FIPS, dual-stack and CA bundle settings.
package wiring
