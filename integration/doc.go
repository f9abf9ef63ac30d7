// Package integration holds the tests that need real processes, sockets and time:
// the conformance suite, what networks do to connections, names and answers, and
// what happens to a lock and to a job whose processes are killed, frozen and cut
// off. They are behind the build tag integration, so that `go test ./...` stays
// quick.
//
// They run against the in-memory DynamoDB of dynamotest, behind a socket of its own,
// or against another implementation:
//
//	.ci/with-dynoxide go -C integration test -tags integration .
//
// DYNAMODB_ENDPOINT is where that one is, and DYNAMODB_IMPLEMENTATION its name,
// where it is known to differ from the service. See docs/testing.md.
//
// The processes are the test binary itself, started with an environment that makes
// it a Lambda function or a contender. They run on Linux; macOS is untried.
package integration
