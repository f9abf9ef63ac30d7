// Package dynamotest is an in-memory DynamoDB for tests that use aws-sdk-go-v2. It implements
// the details that locks depend on, such as 38-digit numbers and conditional writes. It runs
// in the test process, so it works with virtual time in testing/synctest.
//
//	db := dynamotest.New()
//	client := db.Client()
//	err := dynamotest.CreateTable(ctx, client, "locks", "pk", "sk")
//
// Use [DB.Inject] to simulate failures and [DB.Requests] to inspect traffic. [DB.Keep] and
// [DB.Replay] persist tables. Package locktest adds helpers for testing locks.
//
// # Supported features
//
//   - PutItem, GetItem, UpdateItem, DeleteItem, BatchGetItem and BatchWriteItem.
//   - Query and Scan, with secondary indexes, filters, pagination and parallel scans.
//   - TransactGetItems and TransactWriteItems, with cancellation reasons.
//   - CreateTable, DescribeTable, DeleteTable, ListTables, UpdateTimeToLive and
//     DescribeTimeToLive.
//   - All expression types, with DynamoDB's validation rules, size limits and error codes.
//   - ReturnValues, ReturnValuesOnConditionCheckFailure and consumed capacity.
//
// As in DynamoDB, a filter on an index sees only the attributes that the index projects, and a key
// value must not be empty. To read a first page, omit a condition such as "id > :cursor".
//
// Wherever DynamoDB guarantees no order, results are shuffled deterministically. Sets are
// sorted.
//
// A transaction's ClientRequestToken is remembered for 10 minutes. As in DynamoDB Local, a
// retry must have an identical body. A second SDK call with the same input may be rejected,
// because the SDK serializes maps in random order.
//
// # Differences from DynamoDB
//
//   - All reads are strongly consistent, so tests cannot detect bugs caused by stale reads. On
//     AWS, an index query or a read without ConsistentRead can miss the previous holder's
//     writes. Use conditional writes to avoid repeating work.
//   - Other operations, such as PartiQL and UpdateTable, return UnknownOperationException.
//   - CreateTable rejects a global index with several partition or sort attributes.
//   - Legacy parameters, such as Expected and QueryFilter, return ValidationException. The exception
//     is KeyConditions, which Query supports.
//   - Signatures and permissions are not checked. Request field names are case-insensitive.
//   - Throttling, including partial batches, and conflicts occur only when injected.
//   - Items expire only when you call [DB.Expire].
//   - New tables are usable immediately, and DescribeTable counts are always current.
//   - Consumed capacity excludes index writes. ItemCollectionMetrics is not returned.
//   - A wrong key type in a transaction returns ValidationException instead of a cancellation.
//   - Validation may run in a different order, and messages may lack the prefix "1 validation
//     error detected: ". Match error messages by substring.
package dynamotest
