// Package acceptance tests the runner, the observer and the commands together, on package simulation.
// It checks when a job pages, what the reports say, and whether their advice recovers the work.
// Its drills follow the procedures of the manual.
package acceptance
