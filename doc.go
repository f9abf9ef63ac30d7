// Package solotick runs a scheduled job as an AWS Lambda function. A tick is one scheduled
// time of the job, and a run is one attempt to process it.
//
//	func main() { solotick.Start(jobs.InvoiceReminder, remind) }
//
//	func remind(ctx context.Context, run *solotick.Run) error {
//		// Process the interval (run.Since, run.Tick].
//	}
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
// # Guarantees
//
// At most one run holds the job's lock at a time. A completed tick does not run again, even if
// it is delivered again. If a run crashes, the next run takes over when the lease expires.
// Package lockkit/singleton has the details.
//
// # Limits
//
//   - An interrupted run is retried. Make its effects idempotent, or use [Run.Commit].
//   - A process that stalls for longer than its lease can resume after a takeover. Its context
//     is canceled and [Run.Write] rejects its writes. Other writes are not protected.
//   - Do not connect or write before Start. The CLI runs the binary without credentials to
//     read its settings.
//
// To run jobs locally, use `solotick up` or `solotick invoke NAME`. To test a handler, use
// package singletontest. To supply your own lock table, logger or publisher, use
// singleton.Handler.
//
// # Environment
//
//	variable                       set by     meaning
//	SOLOTICK_LOCK_TABLE            construct  table that holds the locks, name or ARN; required
//	SOLOTICK_LOCK_PARTITION_KEY    construct  partition key; default pk
//	SOLOTICK_LOCK_SORT_KEY         construct  sort key, or "none" for a table without one; default sk
//	SOLOTICK_LOCK_TTL_ATTRIBUTE    construct  TTL attribute; default: none
//	SOLOTICK_EVENT_BUS             construct  event bus for run events, name or ARN; default: none are published
//	DYNAMODB_ENDPOINT              you        custom DynamoDB endpoint, such as http://127.0.0.1:8000
//	AWS_ENDPOINT_URL_DYNAMODB      you        used if DYNAMODB_ENDPOINT is not set
//	AWS_ENDPOINT_URL_EVENTBRIDGE   you        custom EventBridge endpoint
//	AWS_ENDPOINT_URL               you        fallback endpoint for both services
//	AWS_REGION                     Lambda     required
//	AWS_ACCESS_KEY_ID              Lambda     required
//	AWS_SECRET_ACCESS_KEY          Lambda     required
//	AWS_SESSION_TOKEN              Lambda     token for temporary credentials
//	AWS_LAMBDA_LOG_STREAM_NAME     Lambda     the holder label that operators see on a held lock
//	AWS_LAMBDA_FUNCTION_NAME       Lambda     the holder label if there is no log stream
//	AWS_LAMBDA_LOG_FORMAT          Lambda     log format: JSON or Text
//	AWS_LAMBDA_LOG_LEVEL           Lambda     minimum log level
//	AWS_LAMBDA_RUNTIME_API         Lambda     Runtime API address; not set outside Lambda
//	SOLOTICK_SPEC                  solotick   overrides for the job's settings, as JSON: {"lease": "5s"}
//	SOLOTICK_STANDSTILL            solotick   file that records debugger pauses, which the job's clock excludes
//	SOLOTICK_DESCRIBE              solotick   outside Lambda: output file for the job's JSON description
//
// Metrics and alarms depend on the "run ended" log line, so that line is always JSON. Its
// level is raised to the function's log level if Lambda would otherwise drop it.
package solotick
