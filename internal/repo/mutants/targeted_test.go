package mutants

// target is a test or subtest, and the directory of its package.
type target struct{ dir, test string }

const (
	singletonDir = "lockkit/singleton"
	reconcileDir = "internal/runner/reconcile"
	observerDir  = "internal/monitor/observer"
	runtimesDir  = "integration/runtimes"
)

// targetedMutants returns bugs that the simulations cannot find, such as a stalled job or a missing
// alert. Each is keyed by the test that must detect it.
func targetedMutants() map[target]mutant {
	return map[target]mutant{
		{"lockkit", "TestTakeoverCountsFromResponseOfSlowRead"}: {"observation is timed from before the read", []edit{
			{"acquire.go", "	failure    error ", "	asked      time.Duration\n	failure    error "},
			{"acquire_request.go", "		out, err := a.t.get(", "		a.asked = a.t.clock.Now().Mono\n		out, err := a.t.get("},
			{"acquire_request.go", "	a.item = item\n", "	a.item = item\n	if a.asked != 0 {\n		now.Mono, a.asked = a.asked, 0\n	}\n"},
		}},
		{"lockkit", "TestLateAcquireDoesNotReviveConditionCheck"}: one("ConditionCheck accepts a higher token",
			"lease.go", "aws.String(ifHolder)", `aws.String(ifOwner + " AND #lkf >= :lkf")`),
		{"lockkit", "TestSlowTokenAboveDoesNotRepeatToken"}: one("TokenAbove overwrites a higher token",
			"expression.go", `") AND #lkf < :lkg"`, `") AND attribute_exists(#lkf)"`),
		{"lockkit", "TestLockReadsAreConsistent/lockkit"}: one("the lock reads without ConsistentRead",
			"request.go", "ConsistentRead: aws.Bool(true)", "ConsistentRead: aws.Bool(false)"),
		{"lockkit", "TestLockReadsAreConsistent/wire"}: one("the runner reads without ConsistentRead",
			"../internal/runner/wire/request.go", "ConsistentRead: aws.Bool(true)", "ConsistentRead: aws.Bool(false)"),
		{reconcileDir, "TestConcurrentEventsCauseOneInvocation"}: one("Swap overwrites a changed attribute",
			"../internal/runner/wire/swap.go", `" AND " + unchanged(attr)`, `" AND (" + unchanged(attr) + " OR attribute_exists(#" + attr + "))"`),
		{reconcileDir, "TestStopReachesRunThatIsAboutToAcquire"}: one("an acquire accepts a stopped tick",
			"singleton/internal/plan/claim.go", `"attribute_not_exists(#chain.#stopped)"`, `"attribute_not_exists(#chain.#stopped) OR attribute_exists(#chain)"`),
		{singletonDir, "TestDuplicateDeliveryDoesNotCloseTickThatJustOpened"}: one("requireClosable accepts any open tick",
			"singleton/internal/plan/claim.go", "#cursor.#open = :open", "#cursor.#open = :open OR attribute_exists(#cursor)"),
		{observerDir, "TestRepeatedDeliveryDoesNotCloseOpenTick"}: one("a repeated delivery closes an open tick",
			"singleton/internal/plan/claim.go", "			c.requireClosable(add)\n", ""),
		{singletonDir, "TestTickOrderNoticesWaiterThatJoinsDuringAcquire"}: one("an acquire accepts any waiting list",
			"singleton/internal/plan/order.go", `"#waiting = :seenWaiting"`, `"#waiting = :seenWaiting OR attribute_exists(#waiting)"`),
		{singletonDir, "TestItemsCountsOnlyConsecutiveSkips"}: one("Items keeps the skip count after a success",
			"singleton/itemlist.go", "at.Skips = 0\n\t\tat.BeforeSkips = \"\"", "at.Skips--"),
		{observerDir, "TestNightlyJobCatchesUpNextNight"}: one("a newer tick starts no period",
			"../internal/runner/wire/chain.go", "c.Began.IsZero() || !c.Granted.Equal(p.Pending)", "c.Began.IsZero()"),
		{observerDir, "TestObserverLeavesLiveHolderAlone"}: one("the observer ignores live holders",
			"../internal/runner/wire/retry.go", `Held: lock.Owner != ""`, "Held: false"),
		{observerDir, "TestNewerTicksDoNotPostponeOverdue"}: one("the overdue alert ignores the first attempt",
			"../internal/monitor/health/assess.go", "pastDeadline := !deadline.IsZero()", "pastDeadline := false"),
		{observerDir, "TestAfterUsesTimeZoneOfSchedule"}: one("After ignores the time zone",
			"../internal/runner/reconcile/upstream.go", "schedule.Parse(j.Schedule, j.TimeZone)", `schedule.Parse(j.Schedule, "")`),
		{observerDir, "TestAfterAlertsIfUpstreamIsPausedDuringItsTick"}: one("a paused upstream job counts as on time",
			"../internal/monitor/health/assess_upstream.go", "r.Overdue.IsZero() && !r.Paused && ", "r.Overdue.IsZero() && "),
		{"internal/monitor/discovery", "TestFindReadsFlexibleWindowInMinutes"}: one("discovery reads the flexible window as seconds",
			"../internal/monitor/discovery/schedule.go", "MaximumWindowInMinutes)) * time.Minute", "MaximumWindowInMinutes)) * time.Second"),
		{observerDir, "TestUnrecordedCompletionWithLateEventIsNotMissed"}: one("the ledger forgets a completion that the lock lacks",
			"../internal/monitor/health/ledger_event.go", "e.completes = completes(e.run)", "e.completes = completes(e.run) && d.Marked"),
		{observerDir, "TestFailureAfterCursorEditAlertsAgain"}: one("a cursor edit does not renew the alert",
			"../internal/monitor/alert/again.go", "resumed, edited := o.Interventions()", "resumed, _ := o.Interventions()\n\tedited := resumed"),
		{"internal/base/itemloop", "TestNewestDropsOldestKeys"}: one("a full key set keeps its oldest keys",
			"../internal/base/itemloop/keys.go", "s[max(s.Len()-n, 0)*hashSize:]", "s[:min(s.Len(), n)*hashSize]"),
		{observerDir, "TestDueTickIsNotRunWithinFlexibleWindow"}: one("run --due ignores the flexible window",
			"../internal/ops/dispatch/recovery.go", "age < j.Window+time.Minute", "age < time.Minute"),
		{observerDir, "TestDueTickIsNotRunWhileItWaitsForLock"}: one("run --due ignores waiting runs",
			"../internal/ops/dispatch/recovery.go", "slices.ContainsFunc(s.Waiters, reached)", "slices.ContainsFunc(s.Waiters[:0], reached)"),
		{runtimesDir, "TestClientsWaitInListFunction"}: one("Python ends the list at a RetryAfter",
			"../clients/python/solotick/_run.py", `"list": _waiting(on_list),`,
			`"list": lambda call: {"Keys": [], "More": False} if "RetryAfter" in (reply := _waiting(on_list)(call)) else reply,`),
	}
}
