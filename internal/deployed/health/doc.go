// Package health decides what state a job is in. It performs no I/O.
//
// A [catalog.Job] describes a job, wherever it is deployed. [Assess] combines that description with
// the job's stored items and the time. Alerts, `solotick status`, `solotick why` and the web UI all
// report its result, so they cannot disagree.
//
// Package phase has the rules for a single lock, and package overdue has the rules for missed
// ticks.
//
// docs/alerts.md#when-a-job-pages and docs/guarantees.md#unfinished-work state the results for users.
//
// # Topics
//
// A file's name starts with its topic:
//
//   - assess: the [Report] of a job, with its [Level] and the cause of a failure. Start in assess.go.
//   - page: when a problem pages the operator. [Report.Page] is the only home of that rule.
//   - schedule: which ticks were due, also across schedule edits and outages of a trigger.
//   - ledger: the observer's record of older unfinished ticks, which each [LedgerEvent] and check updates.
//   - unfinished: the [List] of unfinished work, from the lock item, the ledger and operators' closures.
//   - notice: findings that cause a message but no page, such as gaps and skipped items.
//   - advice: the sentences and commands that reports print.
package health
