// Package history verifies a lock's guarantees from its contenders' logs and the entries that
// they wrote to the table.
//
// [History.Violations] checks that:
//
//   - The lock is linearizable. Each acquire follows the previous holder's release or lease
//     expiry, and no fenced write commits after a takeover.
//   - Tokens increase, and the table's entries are in token order.
//   - No two leases are reported as held at the same time.
//   - Acknowledged writes are stored exactly once, and rejected writes are not stored. Every
//     entry matches a logged write.
//
// Each process records its acquires, renewals, losses, releases and writes in a separate
// [Log]. A process may be killed at any point, so it logs each write before sending it. All
// processes must run on one machine, because they share its monotonic clock ([Now]).
package history
