// Package health decides what state a job is in. It performs no I/O.
//
// A [catalog.Job] describes a job, wherever it is deployed. [Assess] combines that description with
// the job's stored items and the time. Alerts, `solotick status`, `solotick why` and the web UI all
// report its result, so they cannot disagree.
//
// Package phase has the rules for a single lock, and package overdue has the rules for missed
// ticks.
//
// docs/platform.md#when-a-job-pages and docs/guarantees.md#unfinished-work state the results for users.
package health
