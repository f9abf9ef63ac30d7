// Package wiring builds a function's dependencies at cold start: the DynamoDB client, lock
// table, event bus and run logger. docs/configuration.md lists the environment variables that
// it reads, and the invalid values that it ignores.
package wiring
