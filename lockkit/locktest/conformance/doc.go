// Package conformance checks that DynamoDB or an emulator behaves as lockkit requires. An
// emulator that rounds large numbers or reorders cancellation reasons can hide bugs in locking
// code.
//
//	func TestConformance(t *testing.T) {
//		conformance.Run(t, func(tb testing.TB) *dynamodb.Client { return newClient(tb) })
//	}
//
// [Endpoint] checks individual DynamoDB responses, one behavior per subtest. [Locks] runs
// lockkit against the endpoint with three-second leases, which tolerate a round trip of 250 ms.
// [Run] does both.
//
// Each function creates an on-demand table with a random name and deletes it afterward. No
// other table is touched. In addition to lockkit's permissions, the client must be able to
// create, describe and delete the table, and to write, query and delete its items.
//
// This package is separate from locktest because it imports package testing. Binaries that
// serve the in-memory DynamoDB should not depend on testing.
package conformance
