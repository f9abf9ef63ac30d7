// Package cost holds the data behind docs/cost.md. Its tests calculate the page's tables from
// request counts and list prices, and fail if the page differs. Run `make docs` to update it.
//
// The overlap figures assume that the holder uses lockkit. If it uses another lock library, each
// waiting run needs one or two more reads.
//
// The tables assume a lock item under 1 KB. A stored error or a pause can exceed that size if the
// job's name is longer than 23 bytes, or 32 bytes without CatchUp and ExpectedInterval.
//
// # Assumptions
//
// The monthly cost per job ignores free tiers, and assumes the following:
//
//   - The observer takes 10 ms per event or check, with 256 MB on x86_64. If it takes 50 ms, add $0.004.
//   - The history keeps 14 days of runs, at $0.45 per GB-month including backups.
//   - Logs cost $0.50 per GB, plus three months of storage at $0.03 per GB-month.
//
// The tables omit two costs:
//
//   - Lambda bills the time that a run spends on lock requests and events. If a 128 MB job runs
//     every five minutes and spends 30 ms on them, add $0.0005 a month.
//   - A duplicate delivery takes two or three requests if the first delivery is still running.
//
// # Occasional charges
//
// An alert costs one event and about four writes. The lock table's alarm uses an additional metric,
// which CloudWatch bills only for hours with failures.
//
// # Speed of a large scan
//
// The scan estimate in docs/long-jobs.md assumes 99 items and 100 ms per page, 256 MB of memory,
// the default timeout and one second between invocations. It also assumes a 2 KB lock item, no
// indexes and no throttling.
//
// DynamoDB's default quotas limit the speed of that scan:
//
//   - A table allows 40,000 write units per second, which is enough for 20 partitions.
//   - A new on-demand table allows only 4,000 write units per second, until you raise its warm
//     throughput.
//
// A job that updates the items that it scans is slower. Its writes all go to the DynamoDB storage
// partition that it is reading, which allows only 1,000 write units per second. The estimated scan
// would take twice as long.
package cost
