//go:build compat

package compat

import "testing"

// falseCompletionRelease is the last release whose CLI could report a tick although the function ran a newer tick.
const falseCompletionRelease = "5d3137b3"

// The correction needs only the new CLI. This test needs python3 and the Git history.
func TestRunDoesDisplacedTickUnderReleasedLayer(t *testing.T) {
	f := newHourlyFunction(t, build(t))
	f.use(buildLayer(t, falseCompletionRelease, checkOut(t, falseCompletionRelease)))

	f.run(0, "", "--tick 2026-12-01T03:00:00Z")
	f.run(1, "04/1", "--tick 2026-12-01T04:00:00Z")
	f.run(1, "05/2", "--tick 2026-12-01T05:00:00Z")

	f.run(0, "", "--from 2026-12-01T04:00:00Z --to 2026-12-01T05:00:00Z --force --yes")
	f.wantEffects("03/1 03/2 05/1 05/2 04/1 04/2")
}
