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
		one("a partition uses the deployed count", "singleton/run.go", "max(c.open.Count, 1)", "max(min(c.open.Count, 1)*inv.spec.Partitions, 1)"),
		one("a completed partition runs again", "singleton/extension.go", "&& !e.tick.Force }", "&& !e.tick.Force && !e.role.partition }"),
		one("a tick closes with unfinished partitions", "singleton/partition.go", "err == nil && !wire.Completed(item, c.Tick)", "false"),
		one("partition tokens ignore the opening token", "singleton/partition.go", "floor: c.Open.Floor}", "floor: 0}"),
		one("the closing token ignores partition tokens", "singleton/partition.go", "floor: slices.Max(tokens)", "floor: 0 * slices.Max(tokens)"),
		one("a later tick inherits the cursor", "singleton/interval.go", "c.backlog, c.next = true, newest", "c.tick = newest"),
		one("failures move the start of the first interval", "singleton/interval.go", "!stored.IsZero() && stored.Before(c.since)", "false"),
		one("a resumed interval forgets its gap", "singleton/interval.go", "!cursor.GapFrom.IsZero()", "false"),
	}
}

// policyMutants returns bugs in the policies that decide what a run does if the lock is held.
func policyMutants() []mutant {
	return []mutant{
		one("a queue that never takes over", "singleton/policy.go", "	alive := p.skipWhenAlive.onHeld(ctx, s)\n	if p.tick", "	p.skipWhenAlive.onHeld(ctx, s)\n	alive := true\n	p.alive = true\n	if p.tick"),
		one("queued tick never runs", "singleton/handover.go", "	add.Condition = \"attribute_not_exists(#pending) OR #pending <= :done\"\n	add.Values[\":done\"] = attribute.Number(e.newestHandled().UnixMilli())\n", "_ = attribute.Number\n"),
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
		one("completed tick runs again", "singleton/extension.go", "	if e.once() {\n		newest, err", "	if false {\n		newest, err"),
		one("a forced run moves the last completed tick back", "singleton/extension.go", "err == nil && done.After(e.interval.tick)", "false && err == nil && done.After(e.interval.tick)"),
		one("an older tick is called a duplicate", "singleton/interval.go", "	if e.tick.Equal(e.done) {", "	if true {"),
		one("a paused job starts", "singleton/extension.go", "	requireNotPaused(&add, w.Sent)\n", ""),
		one("run does not detect a paused job", "singleton/controls.go", "	if paused {", "	if paused && now.IsZero() {"),
		one("stop request applies to any holder", "singleton/controls.go", "err != nil || stop.Token != w.Token || e.stop", "err != nil || e.stop"),
		one("acquire keeps the previous stop request", "singleton/extension.go", "	remove(&add, lockkit.AttrStop) //", "	//"),
		one("an acquire forgets the cursor", "singleton/extension.go", "	remove(&add, lockkit.AttrStop) //", "	remove(&add, lockkit.AttrStop)\n	remove(&add, lockkit.AttrCursor)\n	//"),
		one("an interval begins after the last completed tick", "singleton/interval.go", "since: done,", "since: done.Add(time.Minute),"),
		one("an interval begins before the last completed tick", "singleton/interval.go", "since: done,", "since: done.Add(-time.Minute),"),
		one("a run does not get the cursor", "singleton/interval.go", "	c.cursor = cursor\n", ""),
		one("unfinished newer tick is ignored", "singleton/interval.go", "	if !found.Tick.After(done) {", "	if !found.Tick.After(done) || found.Tick.After(newest) {"),
		one("a run gives up on a dead holder too early", "singleton/contend.go", "clock.AfterFunc(c.lease+c.locks", "clock.AfterFunc(c.lease/2-c.spec.ContendMargin+c.locks"),
		one("run gives up after the first poll", "singleton/policy.go", "	p.alive = p.alive || s.Alive\n", "	p.alive, s.Alive = true, true\n"),
	}
}

// commitMutants are bugs in checkpoints and commits.
func commitMutants() []mutant {
	return []mutant{
		one("a transaction does not raise the step", "singleton/transaction.go", "	step++ //", "	//"),
		one("each retry of a transaction uses a new step", "singleton/transaction.go", "		tx.state = txInFlight\n", "		tx.state = txInFlight\n	} else {\n		tx.step++\n"),
		one("canceled request can be applied late", "singleton/transaction.go", `OR #step <= :known"`, `OR #step <= :known OR #step <= :step"`),
		one("failed checkpoint can be applied with the next one", "singleton/transaction.go", `OR #step <= :known"`, `OR #step <= :known OR #step < :step"`),
		one("a Commit does not complete its tick", "singleton/transaction.go", "		t.ext.completeTick(&add)\n", "		t.ext.completeTick(&add)\n		if !covers.rerun {\n			add.Set = append(add.Set[:1], add.Set[2:]...)\n		}\n"),
		one("a Commit leaves the cursor", "singleton/transaction.go", "		t.ext.completeTick(&add)\n", "		t.ext.completeTick(&add)\n		if covers.ownsCursor {\n			add.Remove = add.Remove[1:]\n			delete(add.Names, \"#cursor\")\n		}\n"),
		one("applied Commit is not detected after a lost response", "singleton/transaction.go", "	case tx.state.unresolved() && t.shown >= tx.step:", "	case false:"),
		one("Commit without a response counts as failed", "singleton/transaction.go", "t.last.state = txUnknown", "t.last.state = txRejected"),
		one("Commit without a response counts as applied", "singleton/transaction.go", "t.last.state = txUnknown", "t.last.state = txApplied"),
		one("returning nil after a failed Commit completes the tick", "singleton/transaction.go", "	case t.commitErr != nil:", "	case false:"),
		one("returning nil after a failed checkpoint completes the tick", "singleton/transaction.go", "	case t.last.state == txLost && !t.last.commit:", "	case false:"),
	}
}

// outcomeMutants are bugs in reporting and recording a run's outcome.
func outcomeMutants() []mutant {
	return []mutant{
		one("completion is reported and not recorded", "singleton/extension.go", "	if e.completes() {\n", "	if false {\n"),
		{"returning nil after the deadline completes the tick", []edit{
			{"singleton/work.go", "	case working.Err() != nil:\n		return OutOfTime", "	case false:\n		return OutOfTime"},
			{"singleton/work.go", "	case inv.budget.workOver(time.Now()):\n", "	case false:\n"},
		}},
		one("returning nil after a stop completes the tick", "singleton/work.go", "	case errors.Is(context.Cause(working), ErrStopped):\n", "	case errors.Is(context.Cause(working), ErrStopped) && r.err == nil:\n		return Completed, nil\n	case errors.Is(context.Cause(working), ErrStopped):\n"),
		one("release after a takeover counts as successful", "singleton/release.go", "	case outcome == Completed && gone:\n		return Lost,", "	case outcome == Completed && gone:\n		return Completed, nil\n	case false:\n		return Lost,"),
		one("a failed run is recorded as completed", "singleton/extension.go", "string(e.ending.outcome), e.ending.err\n", "string(Completed), e.ending.err\n"),
		one("a holder that released is reported as dead", "singleton/extension.go", "	if !r.Ended.IsZero() {", "	if false {"),
		one("the record does not name its holder", "singleton/extension.go", "wire.Record{Owner: owner,", "wire.Record{Owner: e.request.id,"),
	}
}
