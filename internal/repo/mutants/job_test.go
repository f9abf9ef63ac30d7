package mutants

import "slices"

// jobMutants are bugs in package singleton, which that package's simulation must find.
func jobMutants() []mutant {
	return slices.Concat(tickMutants(), commitMutants(), outcomeMutants(), policyMutants(), rowMutants())
}

// rowMutants returns bugs that make a job skip or repeat rows of the user's data.
// TestEveryRowIsHandledOnce must detect them.
func rowMutants() []mutant {
	return []mutant{
		one("a partition uses the deployed count", "singleton/internal/plan/plan.go", "max(p.Parts.Count, 1)", "max(min(p.Parts.Count, 1)*p.Spec.Partitions, 1)"),
		one("a completed partition runs again", "singleton/internal/plan/claim.go", "&& !c.Delivery.Force }", "&& !c.Delivery.Force && !c.Delivery.Partitioned }"),
		one("a tick closes with unfinished partitions", "singleton/admit.go", "err == nil && !wire.Completed(item, claim.Open.Tick)", "false"),
		one("partition tokens ignore the opening token", "singleton/internal/plan/admit.go", "max(p.Cursor.Open.Floor, token)", "0 * token"),
		one("the closing token ignores partition tokens", "singleton/admit.go", "return slices.Max(tokens),", "return 0 * slices.Max(tokens),"),
		one("a later tick inherits the cursor", "singleton/internal/plan/plan.go", "p.Next = newest\n\t}\n\treturn p, nil", "p.Tick = newest\n\t}\n\treturn p, nil"),
		one("failures move the start of the first interval", "singleton/internal/plan/plan.go", "!stored.IsZero() && stored.Before(p.Since)", "!stored.IsZero() && false"),
		one("a resumed interval forgets its gap", "singleton/internal/plan/plan.go", "p.GapFrom = c.GapFrom", "p.GapFrom = time.Time{}"),
	}
}

// policyMutants returns bugs in the policies that decide what a run does if the lock is held.
func policyMutants() []mutant {
	return []mutant{
		one("a queue that never takes over", "singleton/policy.go", "	alive := p.skipWhenAlive.onHeld(ctx, s)\n	if p.tick", "	p.skipWhenAlive.onHeld(ctx, s)\n	alive := true\n	p.alive = true\n	if p.tick"),
		one("queued tick never runs", "singleton/ending.go", "\tadd.Require(\"attribute_not_exists(#pending) OR #pending <= :done\")\n\tadd.Values[\":done\"] = attribute.Number(e.newestHandled().UnixMilli())\n", "_ = attribute.Number\n"),
		{"a newer run is asked to stop", []edit{
			{"singleton/policy.go", " && run.Tick.Before(p.tick.Time)", ""},
			{"singleton/policy.go", "#run.#t < :tick AND", "#run.#t <> :tick AND"},
		}},
		one("every run is stopped by the next", "singleton/policy.go", "before.Outcome != string(Stopped)", "before.Outcome != \"\""),
		one("stop request targets the next holder", "singleton/policy.go", "wire.Stop{Token: s.Token,", "wire.Stop{Token: s.Token + 1,"),
		{"run skips after asking the holder to stop", []edit{
			{"singleton/policy.go", "	case s.Owner == p.notified:\n		return false\n", "	case s.Owner == p.notified:\n		return alive\n"},
			{"singleton/policy.go", "	if !p.stopRequested || !p.alive", "	if true || !p.alive"},
		}},
	}
}

// tickMutants are bugs in choosing which ticks run and which intervals they cover.
func tickMutants() []mutant {
	return []mutant{
		one("completed tick runs again", "singleton/internal/plan/claim.go", "\tif c.Once() {\n\t\tnewest, _", "\tif false {\n\t\tnewest, _"),
		one("a forced run moves the last completed tick back", "singleton/internal/plan/write.go", "err == nil && done.After(p.Tick)", "false && err == nil && done.After(p.Tick)"),
		one("an older tick is called a duplicate", "singleton/internal/plan/declined.go", "\tif tick.Equal(done) {", "\tif true {"),
		one("a paused job starts", "singleton/internal/plan/claim.go", "\tadd.RequireNotPaused(w.Sent)\n", ""),
		one("run does not detect a paused job", "singleton/internal/plan/declined.go", "\tif active {", "\tif active && now.IsZero() {"),
		one("stop request applies to any holder", "singleton/internal/plan/declined.go", "err == nil && stop.Token == token", "err == nil"),
		one("acquire keeps the previous stop request", "singleton/extension.go", "\tadd.Delete(lockitem.AttrStop) //", "\t//"),
		one("an acquire forgets the cursor", "singleton/extension.go", "\tadd.Delete(lockitem.AttrStop) //", "\tadd.Delete(lockitem.AttrStop)\n\tadd.Delete(lockitem.AttrCursor)\n\t//"),
		one("an interval begins after the last completed tick", "singleton/internal/plan/plan.go", "p.Since = done", "p.Since = done.Add(time.Minute)"),
		one("an interval begins before the last completed tick", "singleton/internal/plan/plan.go", "p.Since = done", "p.Since = done.Add(-time.Minute)"),
		one("a run does not get the cursor", "singleton/internal/plan/plan.go", "p = p.inherit(c)\n", "p = p.inherit(c)\n\tp.Cursor = \"\"\n"),
		one("unfinished newer tick is ignored", "singleton/internal/plan/plan.go", "!stored.Tick.After(done) {", "!stored.Tick.After(done) || stored.Tick.After(newest) {"),
		one("a run gives up on a dead holder too early", "singleton/acquire.go", "clock.AfterFunc(c.lease+c.locks", "clock.AfterFunc(c.lease/2-c.spec.ContendMargin+c.locks"),
		one("run gives up after the first poll", "singleton/policy.go", "	p.alive = p.alive || s.Alive\n", "	p.alive, s.Alive = true, true\n"),
	}
}

// commitMutants are bugs in checkpoints and commits.
func commitMutants() []mutant {
	return []mutant{
		one("a transaction does not raise the step", "singleton/internal/txn/txn.go", "	step++ //", "	//"),
		one("each retry of a transaction uses a new step", "singleton/internal/txn/item.go", "		tx.state = txInFlight\n", "		tx.state = txInFlight\n	} else {\n		tx.step++\n"),
		one("canceled request can be applied late", "singleton/internal/txn/item.go", `OR #step <= :known"`, `OR #step <= :known OR #step <= :step"`),
		one("failed checkpoint can be applied with the next one", "singleton/internal/txn/item.go", `OR #step <= :known"`, `OR #step <= :known OR #step < :step"`),
		one("a Commit does not complete its tick", "singleton/internal/plan/write.go", "\tp.Complete(add)\n", "\tp.Complete(add)\n\tif p.Kind != Rerun {\n\t\tadd.Set = append(add.Set[:1], add.Set[2:]...)\n\t}\n"),
		one("a Commit leaves the cursor", "singleton/internal/plan/write.go", "\tp.Complete(add)\n", "\tp.Complete(add)\n\tif p.Kind != Rerun {\n\t\tadd.Remove = add.Remove[1:]\n\t\tdelete(add.Names, \"#cursor\")\n\t}\n"),
		one("applied Commit is not detected after a lost response", "singleton/internal/txn/item.go", "	case tx.state.unresolved() && t.shown >= tx.step:", "	case false:"),
		one("Commit without a response counts as failed", "singleton/internal/txn/txn.go", "t.last.state = txUnknown", "t.last.state = txRejected"),
		one("Commit without a response counts as applied", "singleton/internal/txn/txn.go", "t.last.state = txUnknown", "t.last.state = txApplied"),
		one("returning nil after a failed Commit completes the tick", "singleton/internal/txn/result.go", "	case t.commitErr != nil:", "	case false:"),
		one("returning nil after a failed checkpoint completes the tick", "singleton/internal/txn/result.go", "	case t.last.state == txLost && !t.last.commit:", "	case false:"),
	}
}

// outcomeMutants are bugs in reporting and recording a run's outcome.
func outcomeMutants() []mutant {
	return []mutant{
		one("completion is reported and not recorded", "singleton/ending.go", "\tcase e.completes():\n", "\tcase false:\n"),
		{"returning nil after the deadline completes the tick", []edit{
			{"singleton/work.go", "	case cause != nil:\n", "	case false:\n"},
			{"singleton/work.go", "	case w.budget.workOver(time.Now()):\n", "	case false:\n"},
		}},
		one("returning nil after a stop completes the tick", "singleton/work.go", "\tcase errors.Is(cause, ErrStopped):\n", "\tcase errors.Is(cause, ErrStopped) && r.err == nil:\n\t\treturn verdict{outcome: Completed}\n\tcase errors.Is(cause, ErrStopped):\n"),
		one("release after a takeover counts as successful", "singleton/finish.go", "\tcase completed && gone:\n", "\tcase completed && gone:\n\t\treturn verdict{outcome: Completed}\n\tcase false:\n"),
		one("a failed run is recorded as completed", "singleton/ending.go", "\tadd.Put(lockitem.AttrPrev, e.record.Value())\n\tswitch", "\tshown := e.record\n\tshown.Outcome = string(Completed)\n\tadd.Put(lockitem.AttrPrev, shown.Value())\n\tswitch"),
		one("a holder that released is reported as dead", "singleton/acquire.go", "\tif !r.Ended.IsZero() {", "\tif false {"),
		one("the record does not name its holder", "singleton/extension.go", "e.record.Owner = w.Owner", "e.record.Owner = e.record.RequestID"),
	}
}
