package mutants

// contenderMutants are bugs in detecting a dead holder and acquiring the lock.
func contenderMutants() []mutant {
	return []mutant{
		one("a takeover after half a lease", "observation.go", "add(add(o.since, o.Lease), ", "add(add(o.since, o.Lease/2), "),
		one("a takeover after the contender's own lease", "acquire_request.go", "&r, &a.seen, now)\n", "&r, &a.seen, now)\n		a.seen.Lease = a.lease\n"),
		one("takeover ignores the observed version", "expression.go", "#lko = :lkso AND #lkv = :lksv)\"", "#lko = :lkso AND (#lkv = :lksv OR attribute_exists(#lkv)))\""),
		one("takeover ignores the observed owner", "expression.go", "#lko = :lkso AND #lkv = :lksv)\"", "(#lko = :lkso OR attribute_exists(#lko)) AND (#lkv = :lksv OR attribute_exists(#lkv)))\""),
		one("a takeover does not raise the token", "expression.go", "		e.set, e.remove = join(setAcquire, setToken), \"\"\n", `		e.set, e.remove = join(setAcquire, setToken), ""
		if k.takeover {
			e.set += " - :lk1"
		}
`),
		one("tokens of a new item start at 1", "acquire_request.go", "{ return sent.Wall.Milliseconds() + 1 }", "{ _ = sent; return 1 }"),
		one("acquire without a response counts as successful", "acquire_request.go", "			return a.resolveFailedWrite(ctx, err, sent)\n", `			if transient(err) {
				a.startLease(ctx, a.seen.Token+1, version, sent)
				return nil
			}
			return a.resolveFailedWrite(ctx, err, sent)
`),
		one("retry does not recognize its own acquire", "acquire_request.go", "; own && r.Owner == a.owner {", "; false && own && r.Owner == a.owner {"),
		one("every poll resets the observation", "observation.go", "return o.Owner == r.Owner && o.Version == r.Version", "return false"),
		one("observation ignores a new version", "observation.go", "o.Owner == r.Owner && o.Version == r.Version", "o.Owner == r.Owner"),
		one("first poll treats the holder as alive", "poll.go", "changed = !first && r.Version", "changed = r.Version"),
		{"acquire does not retry a conflict", []edit{
			{"request.go", "r.conflicts < 8", "r.conflicts < 1"},
			{"acquire_request.go", "return a.resolveConflict(ctx, err, sent)", "return err"},
		}},
		one("giving up an acquire frees any holder's lock", "expression.go", "		e.condition = ifOwner\n", "		e.condition = ifOwner + \" OR attribute_exists(#lko)\"\n"),
		{"acquire overwrites unrelated attributes", []edit{
			{"expression.go", "	{\"#lkr\", lockitem.AttrRun},\n", "	{\"#lkr\", lockitem.AttrRun},\n	{\"#note\", \"note\"},\n"},
			{"expression.go", "		{\"#lkh\", k.verb == lockhook.VerbAcquire, k.labeled},\n", "		{\"#note\", k.verb == lockhook.VerbAcquire, false},\n		{\"#lkh\", k.verb == lockhook.VerbAcquire, k.labeled},\n"},
		}},
		one("clock expiry ignores the skew", "acquire_request.go", "a.t.cfg.expirySkew", "0"),
	}
}
