package mutants

// holderMutants are bugs of whoever has the lock: when it believes to have it,
// how it keeps it and how it gives it back.
func holderMutants() []mutant {
	return []mutant{
		one("a renewed lease counts from the answer", "renew.go", "		l.sent = sent\n", "		l.sent = now\n"),
		one("an acquired lease counts from the answer", "acquire.go", "	a.won(ctx, token, version, sent)\n", "	a.won(ctx, token, version, a.t.clock.Now())\n"),
		one("the loss signal waits for the next renewal", "renew.go", "l.timer.Reset(min(d, l.left(now)))", "l.timer.Reset(d)"),
		one("a failed renewal prolongs the lease", "renew.go", "	l.failures++\n", "	l.failures++\n	l.sent = now\n"),
		one("an answer after the end revives the lease", "renew.go", `	if ended := l.check(now); ended != nil {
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
		one("the wall clock is not looked at", "lease.go", "monotonic, wall := now.Since(sent)\n	return of - max(monotonic, wall)", "monotonic, _ := now.Since(sent)\n	return of - monotonic"),
		one("the monotonic clock is not looked at", "lease.go", "monotonic, wall := now.Since(sent)\n	return of - max(monotonic, wall)", "_, wall := now.Since(sent)\n	return of - wall"),
		one("there is no safety margin", "lease.go", "return time.Duration(l.t.cfg.margin * float64(l.duration))", "return 0"),
		one("the heartbeat waits for the lease's end", "renew.go", "max(l.duration/3-(now.Mono", "max(l.duration-l.margin()-(now.Mono"),
		{"a renewal asks for the owner only", []edit{
			{"renew.go", "	return l.t.updateItem(", `	if k.verb == VerbRenew {
		delete(values, ":lkf")
		for i := range k.versions {
			delete(values, versionPlaceholder(i))
		}
	}
	return l.t.updateItem(`},
			{"expression.go", "setRenew, \"\"\n		e.condition = ifVersions(k.versions)\n", "setRenew, \"\"\n		e.condition = ifOwner\n"},
		}},
		one("a renewal makes a deleted item anew", "expression.go", "setRenew, \"\"\n		e.condition = ifVersions(k.versions)\n",
			"setRenew, \"\"\n		e.condition = ifVersions(k.versions) + \" OR attribute_not_exists(#lkf)\"\n"),
		one("a confirmed version forgets those tried after it", "renew.go", "(*v)[i:]...)", "(*v)[i])"),
		one("a release asks for any owner", "expression.go", "	case VerbRelease:\n		e.condition = ifVersions(k.versions)\n",
			"	case VerbRelease:\n		e.condition = ifVersions(k.versions) + \" OR attribute_exists(#lko)\"\n"),
		one("a refused release is a success", "release.go", "		return releaseAnswered, ended\n", "		return releaseAnswered, nil\n"),
		one("the end of a lease leaves its contexts alone", "lease.go", "	for c := range l.carriers {\n		c.cancel(l.ended)\n", "	for range l.carriers {\n"),
		one("the end of a lease leaves its timer", "lease.go", "	l.timer.Stop()\n", ""),
		one("the held check accepts a later holder", "lease.go", "aws.String(ifHolder)", `aws.String("(#lko = :lko OR attribute_exists(#lko)) AND #lkf >= :lkf")`),
		one("a transaction without an answer is composed anew", "transaction.go", "		p.unanswered = true\n", "		tx.pending = nil\n"),
		one("a conflict makes a transaction without an answer anew", "transaction.go", "	if tx.renews && !p.unanswered {\n", "	if tx.renews {\n"),
		one("a renewal takes a conflict for a loss", "renew.go", "	if !refused {\n		return err\n	}\n", `	if conflict(err) {
		return l.end(ReasonTakenOver, "a conflict", err)
	}
	if !refused {
		return err
	}
`),
		one("a renewal that met a conflict is not tried again", "renew.go", "	l.schedule(now, pause)\n", "	if !conflict(err) {\n		l.schedule(now, pause)\n	}\n"),
		one("a transaction that met a conflict is not tried again", "transaction.go", "CancelledByConflict, CancelledByThrottling:", "CancelledByThrottling:"),
		{"writes of a lease overlap", []edit{
			{"lease.go", "	case <-ctx.Done():\n		return ctxError(ctx)\n	}\n", "	default:\n		return nil\n	}\n"},
			{"lease.go", "func (s slot) free() { <-s }", `func (s slot) free() {
	select {
	case <-s:
	default:
	}
}`},
		}},
		one("a write takes a new request token for every try", "transaction.go", "		p.unanswered = true\n", "		p.unanswered, p.in.ClientRequestToken, p.text = true, nil, nil\n"),
		one("a write without an answer counts as failed", "transaction.go", "	if err != nil && tx.pending != nil && tx.pending.unanswered {\n", "	if false {\n"),
		one("a write is not fenced", "transaction.go", "	// The item in the way says", "	*own.ConditionCheck.ConditionExpression += \" OR attribute_exists(#lkf)\"\n	// The item in the way says"),
		one("a process that is gone soon holds on", "lease.go", "	if l.until != 0 {\n", "	if false {\n"),
	}
}
