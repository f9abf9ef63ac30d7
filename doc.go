// Package solotick runs a scheduled job as an AWS Lambda function. A tick is one scheduled
// time of the job, and a run is one attempt to process it.
//
//	func main() { solotick.Start(jobs.InvoiceReminder, remind) }
//
//	func remind(ctx context.Context, run *solotick.Run) error {
//		// Process the interval (run.Since, run.Tick].
//	}
//
// After missed ticks, the handler runs only once, and must do the work of those ticks. See "Kinds of
// handler" in docs/jobs.md.
//
// Declare the job's settings in a package that the CDK app also imports:
//
//	var InvoiceReminder = job.Spec{Name: "invoice-reminder", Schedule: "rate(1 hour)"}
//
// Read environment variables before you call [Start], which reports any invalid ones:
//
//	func main() {
//		r := reminder{db: solotick.DynamoDB(), invoices: solotick.Table("INVOICES_TABLE", "with the invoices")}
//		solotick.Start(jobs.InvoiceReminder, r.remind)
//	}
//
// An existing function keeps its handler, triggers and deployment tool with [Wrap], after you
// have run `solotick install` in its account:
//
//	func main() { lambda.Start(solotick.Wrap(handler)) }
//
// A function in another language uses the wrapper instead: an executable in solotick's Lambda
// layer, which holds the lock for it. The observer is a separate function that stores the jobs'
// history and sends alerts.
//
// # Guarantees
//
// At most one run holds the job's lock at a time. A completed tick does not run again, even if
// it is delivered again. If a run crashes, the next run takes over when the lease expires.
// Package lockkit/singleton has the details.
//
// # Limits
//
//   - An interrupted run is retried. Make its effects idempotent, or use [singleton.Run.Commit].
//   - A process that stalls for longer than its lease can resume after a takeover. Its context
//     is canceled and [singleton.Run.Write] rejects its writes. Other writes are not protected.
//   - Do not connect or write before Start. The CLI runs the binary without credentials to
//     read its settings.
//
// To run jobs locally, use `solotick up` or `solotick invoke NAME`. To test a handler, use
// package singletontest. To supply your own lock table, logger or publisher, use
// singleton.Handler.
//
// docs/configuration.md in the repository lists all settings and environment variables.
package solotick
