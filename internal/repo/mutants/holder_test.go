package mutants

// holderMutants are bugs in lease validity, renewal, fenced writes and release.
func holderMutants() []mutant {
	return []mutant{
		one("renewed lease is timed from the response", "renew.go", "		l.sent = sent\n", "		l.sent = now\n"),
		one("acquired lease is timed from the response", "acquire_request.go", "	a.startLease(ctx, token, version, sent)\n", "	a.startLease(ctx, token, version, a.t.clock.Now())\n"),
		one("the loss signal waits for the next renewal", "renew.go", "l.timer.Reset(min(d, l.remainingLocked(now)))", "l.timer.Reset(d)"),
		one("a failed renewal prolongs the lease", "renew.go", "	l.failures++\n", "	l.failures++\n	l.sent = now\n"),
		one("late response revives an ended lease", "renew.go", `	if ended := l.check(now); ended != nil {
		return ended
	}
	l.mu.Lock()
	defer l.mu.Unlock()
`, `	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil {
		l.ended, l.done = nil, make(chan struct{})
	}
`),
		one("wall clock is ignored", "lease.go", "monotonic, wall := now.Since(sent)\n	return period - max(monotonic, wall)", "monotonic, _ := now.Since(sent)\n	return period - monotonic"),
		one("monotonic clock is ignored", "lease.go", "monotonic, wall := now.Since(sent)\n	return period - max(monotonic, wall)", "_, wall := now.Since(sent)\n	return period - wall"),
		one("there is no safety margin", "lease.go", "return time.Duration(l.t.cfg.margin * float64(l.duration))", "return 0"),
		one("the heartbeat waits for the lease's end", "renew.go", "max(l.duration/3-(now.Mono", "max(l.duration-l.margin()-(now.Mono"),
		{"renewal checks only the owner", []edit{
			{"renew.go", "	return l.t.updateItem(", `	if k.verb == lockhook.VerbRenew {
		delete(values, ":lkf")
		for i := range k.versions {
			delete(values, versionPlaceholder(i))
		}
	}
	return l.t.updateItem(`},
			{"expression.go", "setRenew, \"\"\n		e.condition = ifVersions(k.versions)\n", "setRenew, \"\"\n		e.condition = ifOwner\n"},
		}},
		one("renewal recreates a deleted item", "expression.go", "setRenew, \"\"\n		e.condition = ifVersions(k.versions)\n",
			"setRenew, \"\"\n		e.condition = ifVersions(k.versions) + \" OR attribute_not_exists(#lkf)\"\n"),
		one("confirming a version drops later pending versions", "renew.go", "(*v)[i:]...)", "(*v)[i])"),
		one("release accepts any owner", "expression.go", "	case lockhook.VerbRelease:\n		e.condition = ifVersions(k.versions)\n",
			"	case lockhook.VerbRelease:\n		e.condition = ifVersions(k.versions) + \" OR attribute_exists(#lko)\"\n"),
		one("rejected release counts as successful", "release.go", "		return releaseFinal, ended\n", "		return releaseFinal, nil\n"),
		one("ended lease does not cancel its contexts", "lease.go", "	for c := range l.contexts {\n		c.cancel(l.ended)\n", "	for range l.contexts {\n"),
		one("ended lease does not stop its timer", "lease.go", "	l.timer.Stop()\n", ""),
		one("lease condition check accepts a later holder", "lease.go", "aws.String(ifHolder)", `aws.String("(#lko = :lko OR attribute_exists(#lko)) AND #lkf >= :lkf")`),
		one("transaction is rebuilt after a lost response", "transaction.go", "		p.responseLost = true\n", "		tx.pending = nil\n"),
		one("conflict rebuilds a transaction with an unknown outcome", "transaction.go", "	if tx.renews && !p.responseLost {\n", "	if tx.renews {\n"),
		one("renewal treats a conflict as a lost lease", "renew.go", "		if !conflict(err) {\n", `		if conflict(err) {
			return nil, l.end(ReasonTakenOver, "a conflict", err)
		} else {
`),
		{"renewal does not retry a conflict", []edit{
			{"renew.go", "		if !conflict(err) {\n", "		if true {\n"},
			{"renew.go", "	l.schedule(now, pause)\n", "	if !conflict(err) {\n		l.schedule(now, pause)\n	}\n"},
		}},
		one("transaction does not retry a conflict", "transaction.go", "CancelledByConflict, CancelledByThrottling:", "CancelledByThrottling:"),
		{"writes of a lease overlap", []edit{
			{"lease.go", "	case <-ctx.Done():\n		return ctxError(ctx)\n	}\n", "	default:\n		return nil\n	}\n"},
			{"lease.go", "func (s slot) free() { <-s }", `func (s slot) free() {
	select {
	case <-s:
	default:
	}
}`},
		}},
		one("each retry uses a new request token", "transaction.go", "		p.responseLost = true\n", "		p.responseLost, p.in.ClientRequestToken, p.body = true, nil, nil\n"),
		one("write without a response counts as failed", "transaction.go", "	if err != nil && tx.pending != nil && tx.pending.responseLost {\n", "	if false {\n"),
		one("a write is not fenced", "transaction.go", "	// The returned item identifies", "	*lockAction.ConditionCheck.ConditionExpression += \" OR attribute_exists(#lkf)\"\n	// The returned item identifies"),
	}
}
