// Package fence protects DynamoDB items, SQL rows and HTTP services from writers that have
// lost their lease. Each write carries the lease's fencing token, a positive int64. The
// resource stores the highest token it has seen, called its mark, and rejects writes with a
// lower token.
//
// If the data is in DynamoDB in the lock's account and Region, prefer Lease.Write or
// Lease.ConditionCheck from package lockkit. They reject a stale write even before the new
// holder has written.
//
// # Guarantees
//
//   - A write is never applied after a write with a higher token.
//   - Comparing the token, raising the mark and applying the write are one atomic step.
//   - A [Store] keeps the raised mark even if the guarded operation fails.
//   - A stale write returns a [StaleError]. If only the caller's own condition fails, the
//     error is not a StaleError.
//   - Tokens are compared exactly, up to the largest int64.
//   - An invalid token never changes an existing SQL row.
//   - An HTTP request with an invalid token or a truncated body has no effect.
//
// # Limits
//
//   - A resource accepts stale writes until the new holder has written its token there. A new
//     holder must therefore raise the mark before it reads. Otherwise a stale write could
//     arrive between its read and its write. The examples raise the mark and read in one
//     request.
//   - Writes that bypass the guard are not checked.
//   - All writers of a resource must use the same lock. Tokens from different locks are not
//     comparable. A local run or another stage has a different lock, even under the same name.
//   - If the mark is deleted, manually or by TTL, the next write succeeds with any token.
//   - A token equal to the mark is accepted, so that a holder can write repeatedly and retry.
//     The guard does not deduplicate those writes.
//
// # Choosing a guard
//
// For DynamoDB, [Item] adds the guard to an UpdateItem, a PutItem or a transaction action. It
// needs no extra request.
//
// For SQL, [Column] stores the mark in the guarded row and [Marks] stores it in a separate
// table. Both use database/sql with your driver and are correct under READ COMMITTED. On MySQL,
// only Column works, with the rules that it lists.
//
// For HTTP, clients call [SetToken] and [CheckResponse]. Servers use [Handler] with an
// [SQLStore], or with a [MemoryStore] in tests. Authentication must go outside the Handler.
//
// # Object stores
//
// The repository has an S3 sample of this procedure, in integration/samples/s3.go. It is tested
// against a simulated object store, not against S3.
//
//  1. Read the object's ETag and the token in its metadata (x-amz-meta-fencing-token).
//  2. Stop if that token is higher than yours.
//  3. Write the object with If-Match and the ETag, or with "If-None-Match: *" for a new object.
//     Put your token in the metadata and in the content.
//  4. On status 412, 409 or 404, return to step 1. If you find your own token and content, the
//     write already succeeded.
//
// The content must include the token because an ETag may depend only on the content. If a new
// holder wrote identical bytes, the ETag would not change and a stale write would succeed. If the
// store supports conditions on version numbers, use them instead.
package fence
