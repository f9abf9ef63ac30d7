// Package adopt runs the events of a function that keeps its own triggers. It holds the rules that
// the wrapper and the Go library share: which resources a function uses, what happens if its
// settings are invalid, and which outcomes are errors. Package trigger classifies the events.
//
// # Slow initialization
//
// If initialization uses part of the timeout, solotick can make up for that time by shortening
// ContendMargin, and then Lease, for that invocation. It never shortens a WorkTime that you set.
// solotick cannot measure the startup time of Lambda extensions, so it cannot make up for that
// time.
//
// If too little time remains to wait for a crashed run's lease, the run fails as "blocked". A retry
// usually succeeds, because Lambda tends to reuse the initialized process.
package adopt
