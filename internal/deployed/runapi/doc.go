// Package runapi is the address by which a program in any language takes part in its
// run: it asks what the run is for, and its writes are protected as those of a job in
// Go are. The program is a child of a process that holds the job's lock.
//
// The address is in the child's variable SOLOTICK_RUN. It is on loopback and has a
// random path, which other users of the machine do not know.
//
//	GET  /run         tick, since, cursor, token, and the held check
//	POST /commit      these writes and "tick done", or neither
//	POST /checkpoint  these writes and the cursor, or neither
//	POST /count       numbers for the run's result
//	POST /            DynamoDB
//
// # DynamoDB's own protocol
//
// The address itself speaks it, and so do /commit and /checkpoint/CURSOR for
// TransactWriteItems. So the AWS SDK of any language is the client, with its own types
// and exceptions: it is given the address as the endpoint of DynamoDB. Where the fence
// is asked for, a variable of the SDKs does that for all their clients, and a program
// is fenced without a changed line.
//
// # The fence
//
// PutItem, UpdateItem, DeleteItem, TransactWriteItems and BatchWriteItem become one
// transaction each with the held check, by [singleton.Run.Write]: it is applied only
// while the run holds the lock. Reads are signed anew and passed on. What cannot be
// fenced is refused, unless it is named in [Config.Unfenced]; the refusal has the name.
// Nothing is written outside of a run.
//
// What differs from DynamoDB, besides that:
//
//   - A write costs twice the units, and two for the check.
//   - The answer to a write has no ConsumedCapacity and no ItemCollectionMetrics.
//   - A transaction has 99 actions, not 100.
//   - A ClientRequestToken is known to the run that it came to, and to no other.
//
// # Limits
//
// A request has up to 16 MB, as for DynamoDB. More than [maxRequests] at once are refused
// with DynamoDB's ThrottlingException, after which SDKs try again.
package runapi
