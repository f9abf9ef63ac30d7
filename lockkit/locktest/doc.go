// Package locktest helps test code that uses lockkit. It simulates other processes that
// compete for the same lock.
//
//	db := locktest.New()
//	client := db.Client()
//	err := locktest.CreateTable(ctx, client, "locks", "pk", "sk")
//	...
//	token, err := locktest.SimulateHolder(ctx, client, "locks", "order-sweeper", 30*time.Second, "another-pod")
//
// [SimulateHolder], [SimulateRelease] and [SimulateDelete] change a lock as another process
// would. [Watcher] reports when a contender finds the lock held. These helpers hide the format
// of lock items and work with any DynamoDB endpoint.
//
// # In-memory database
//
// [DB] is an alias for the in-memory DynamoDB in package [dynamotest], so tests need only one
// import. It serves the SDK client without sockets and supports fault injection with
// [dynamotest.DB.Inject]. In a synctest bubble, even a one-hour lease expires without a real
// wait. See dynamotest for the supported operations.
//
// To check that another emulator works with lockkit, use package conformance.
package locktest
