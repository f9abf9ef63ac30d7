// Package observer records job history, continues long jobs and sends alerts. It needs no lock.
//
// It stores every event from the bus, and tolerates duplicates and reordering. A full check, every
// ten minutes, looks for missed ticks (see package overdue). A long job is a job with FinishWithin.
// The observer invokes it again until its tick is completed, and checks that tick every minute.
//
// docs/long-jobs.md#recovery lists the cases in which the observer does not continue a long job.
package observer
