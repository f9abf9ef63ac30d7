package plan_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The tables give times as hours of one day, which is now at 12:00.
func at(hour int) time.Time { return time.Date(2026, 1, 2, hour, 0, 0, 0, time.UTC) }

var (
	noon    = plan.Clock{Local: at(12), Now: at(12)}
	hourly  = job.Spec{Name: "report", ExpectedInterval: time.Hour}
	bounded = job.Spec{Name: "report", ExpectedInterval: time.Hour, CatchUp: 5 * time.Hour}
	queue   = job.Spec{Name: "report", Policy: job.Queue}
	long    = job.Spec{Name: "report", FinishWithin: time.Hour}
	after   = job.Spec{Name: "report", FinishWithin: time.Hour, After: "import"}
	split   = job.Spec{Name: "report", FinishWithin: time.Hour, Partitions: 4}
)

func item(parts ...lockkit.Item) lockkit.Item {
	all := lockkit.Item{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

func timeAttr(name string, hour int) lockkit.Item {
	return lockkit.Item{name: attribute.Number(at(hour).UnixMilli())}
}
func done(hour int) lockkit.Item    { return timeAttr(lockitem.AttrTick, hour) }
func pending(hour int) lockkit.Item { return timeAttr(lockitem.AttrPending, hour) }
func invalid(name string) lockkit.Item {
	return lockkit.Item{name: attribute.String("x")}
}

func cursor(hour int) lockkit.Item {
	return lockkit.Item{lockitem.AttrCursor: wire.Cursor{Tick: at(hour), Data: "c"}.Value()}
}

func openCursor(hour int, open wire.Open) wire.Cursor {
	return wire.Cursor{Tick: at(hour), HasSince: true, Since: at(hour - 1), Open: open}
}

func opened(hour int) lockkit.Item {
	return lockkit.Item{lockitem.AttrCursor: openCursor(hour, wire.Open{Count: 2, Floor: 5}).Value()}
}

func rerun(id string, hour int, finished bool) lockkit.Item {
	return lockkit.Item{lockitem.AttrRerun: wire.Rerun{ID: id, Cursor: wire.Cursor{Tick: at(hour), Data: "r"}, Done: finished}.Value()}
}

func scheduled(hour int) events.Tick { return events.Tick{Time: at(hour), Source: events.KindSchedule} }

func forced(hour int, id string) events.Tick {
	return events.Tick{Time: at(hour), Force: true, Rerun: id}
}

func continuation(hour int) events.Tick {
	return events.Tick{Time: at(hour), Source: events.KindContinuation}
}

func partition(hour, p int) events.Tick {
	return events.Tick{Time: at(hour), Source: events.KindContinuation, Partitioned: true, Partition: p}
}

// verdict summarizes an error: a declined run's outcome, or the class of a failure.
func verdict(err error) string {
	if d, ok := errors.AsType[*plan.DeclinedError](err); ok {
		return d.Outcome
	}
	if _, early := errors.AsType[*events.InputError](err); early {
		return "not due"
	}
	switch {
	case err == nil:
		return ""
	case errors.Is(err, plan.ErrTickOpen):
		return "tick open"
	case errors.Is(err, plan.ErrOlderWaits):
		return "older waits"
	default:
		return "invalid"
	}
}

func describe(p plan.Plan) string {
	hour := func(t time.Time) string { return strings.TrimPrefix(t.Format("2006 15"), "2026 ") }
	words := []string{[]string{"tickless", "ordinary", "resumed", "rerun", "opening", "partition", "closing"}[p.Kind]}
	add := func(when bool, format string, args ...any) {
		if when {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(!p.Tick.IsZero(), "(%s,%s]", strings.TrimPrefix(hour(p.Since), "0001 00"), hour(p.Tick))
	add(p.Handler != plan.Main, "%s", []string{"no handler", "", "final", "then final"}[p.Handler])
	add(p.First, "first")
	add(!p.GapFrom.IsZero(), "gap from %s", hour(p.GapFrom))
	add(p.Cursor != "", "at %s", p.Cursor)
	add(p.Backlog(), "before %s", hour(p.Next))
	add(p.Parts.Count > 0, "of %d", p.Parts.Count)
	add(p.RerunID != "", "id %s", p.RerunID)
	add(!p.Discards.IsZero(), "discards %s", hour(p.Discards))
	return strings.Join(words, " ")
}

func TestPlanChoosesKindAndInterval(t *testing.T) {
	claim := func(spec job.Spec, tick events.Tick) plan.Claim {
		return plan.Claim{Spec: spec.WithDefaults(), Delivery: tick, Began: at(12), Chained: spec.FinishWithin > 0 && !tick.Force && !tick.Time.IsZero()}
	}
	withFinal := func(c plan.Claim) plan.Claim { c.HasFinal = true; return c }
	part := func(inherited string) plan.Claim {
		c := claim(split, partition(10, 1))
		c.Open = openCursor(10, wire.Open{Count: 2, Inherited: inherited})
		return c
	}
	waits := func(asked int) lockkit.Item {
		return lockkit.Item{lockitem.AttrCursor: wire.Cursor{Tick: at(10), Data: "c", Wait: wire.Wait{Until: at(13), Asked: at(asked)}}.Value()}
	}
	renewed := claim(long, continuation(10))
	renewed.Renewed = at(12)
	skippedPart := part("")
	skippedPart.Open.Open.Skip = true
	rule := claim(hourly, events.Tick{Time: at(10).Add(29 * time.Second), Source: events.KindRule})
	rule.InOrder = true
	skipping := lockkit.Item{lockitem.AttrCursor: openCursor(10, wire.Open{Count: 2, Skip: true}).Value()}
	for name, c := range map[string]struct {
		claim plan.Claim
		found lockkit.Item
		want  string
	}{
		"without a tick":                  {claim(hourly, events.Tick{}), item(invalid("tick"), invalid("cursor")), "tickless"},
		"first run":                       {claim(hourly, scheduled(10)), nil, "ordinary (07,10] first"},
		"first run with CatchUp":          {claim(bounded, scheduled(10)), nil, "ordinary (05,10] first"},
		"first run without a limit":       {claim(queue, scheduled(10)), nil, "ordinary (,10] first"},
		"first run after a failed tick":   {claim(hourly, scheduled(10)), timeAttr(lockitem.AttrStart, 2), "ordinary (02,10] first"},
		"every hour":                      {claim(hourly, scheduled(10)), done(9), "ordinary (09,10]"},
		"after missed ticks":              {claim(hourly, scheduled(10)), done(0), "ordinary (00,10]"},
		"at the CatchUp limit":            {claim(bounded, scheduled(10)), done(5), "ordinary (05,10]"},
		"beyond the CatchUp limit":        {claim(bounded, scheduled(10)), done(4), "ordinary (05,10] gap from 04"},
		"queued tick":                     {claim(queue, scheduled(10)), item(done(9), pending(11)), "ordinary (09,11]"},
		"queued tick of another policy":   {claim(hourly, scheduled(10)), item(done(9), pending(11)), "ordinary (09,10]"},
		"cursor of this tick":             {claim(hourly, scheduled(10)), item(done(9), cursor(10)), "resumed (09,10] at c"},
		"cursor of an older tick":         {claim(hourly, scheduled(10)), item(done(8), cursor(9)), "resumed (08,09] at c before 10"},
		"cursor of a newer tick":          {claim(hourly, scheduled(10)), item(done(8), cursor(11)), "resumed (08,11] at c"},
		"cursor of the first tick":        {claim(hourly, scheduled(10)), cursor(9), "resumed (06,09] first at c before 10"},
		"cursor of a completed tick":      {claim(hourly, scheduled(10)), item(done(9), cursor(9)), "ordinary (09,10]"},
		"cursor in the future":            {claim(hourly, scheduled(10)), cursor(13), "invalid"},
		"wait stored after admission":     {claim(long, continuation(10)), waits(11), "skipped"},
		"wait ended by an operator":       {renewed, waits(11), "resumed (,10] first at c"},
		"invalid tick":                    {claim(hourly, scheduled(10)), invalid("tick"), "invalid"},
		"invalid cursor":                  {claim(hourly, scheduled(10)), invalid("cursor"), "invalid"},
		"rule fires twice":                {rule, item(done(10), timeAttr(wire.AttrRuleTick, 10)), "duplicate"},
		"rule fires after a manual tick":  {rule, item(done(10), timeAttr(wire.AttrRuleTick, 9)), "ordinary (10,10]"},
		"forced, not completed":           {claim(hourly, forced(10, "")), done(9), "ordinary (09,10]"},
		"forced, cursor of a newer tick":  {claim(hourly, forced(10, "")), item(done(9), cursor(11)), "resumed (09,11] at c"},
		"forced over an invalid tick":     {claim(hourly, forced(10, "")), invalid("tick"), "ordinary (07,10] first"},
		"rerun":                           {claim(hourly, forced(8, "")), done(10), "rerun (07,08]"},
		"rerun with an unknown interval":  {claim(queue, forced(8, "")), done(10), "rerun (,08]"},
		"rerun during a scheduled tick":   {claim(hourly, forced(8, "a")), item(done(10), cursor(11), rerun("a", 8, false)), "rerun (07,08] at r id a"},
		"rerun of an earlier release":     {claim(hourly, forced(8, "")), item(done(10), cursor(8)), "rerun (07,08] at c"},
		"rerun resumed without its ID":    {claim(hourly, forced(8, "")), item(done(10), rerun("a", 8, false)), "rerun (07,08] at r id a"},
		"rerun restarted":                 {claim(hourly, forced(8, "b")), item(done(10), rerun("a", 8, false)), "rerun (07,08] id b discards 08"},
		"rerun requested again":           {claim(hourly, forced(8, "a")), item(done(10), rerun("a", 8, true)), "duplicate"},
		"rerun has moved to a newer tick": {claim(hourly, forced(8, "a")), item(done(10), rerun("a", 9, false)), "duplicate"},
		"rerun of a range's next tick":    {claim(hourly, forced(9, "a")), item(done(10), rerun("a", 8, true)), "rerun (08,09] id a"},
		"invalid rerun":                   {claim(hourly, forced(8, "a")), item(done(10), invalid("rerun")), "invalid"},
		"rerun with a final handler":      {withFinal(claim(split, forced(8, ""))), done(10), "rerun (,08] then final"},
		"rerun during an open tick":       {claim(split, forced(8, "")), item(done(9), opened(10)), "tick open"},
		"no tick during an open tick":     {claim(split, events.Tick{}), item(done(9), opened(10)), "tick open"},
		"Partitions removed":              {claim(long, scheduled(10)), item(done(9), opened(10)), "tick open"},
		"opening":                         {claim(split, scheduled(10)), done(9), "opening (09,10] no handler of 4"},
		"Partitions added":                {claim(split, scheduled(10)), item(done(9), cursor(10)), "resumed (09,10] at c"},
		"Partitions and final added":      {withFinal(claim(split, scheduled(10))), item(done(9), cursor(10)), "opening (09,10] no handler at c of 1"},
		"partition":                       {part(""), item(done(8), cursor(9)), "partition (09,10] of 2"},
		"partition resumes":               {part("i"), cursor(10), "partition (09,10] at c of 2"},
		"partition inherits a cursor":     {part("i"), nil, "partition (09,10] at i of 2"},
		"partition of a skipped tick":     {skippedPart, nil, "partition (09,10] no handler of 2"},
		"closing":                         {claim(split, continuation(10)), item(done(9), opened(10), pending(11)), "closing (09,10] final before 11 of 2"},
		"closing a skipped tick":          {claim(split, continuation(10)), skipping, "closing (09,10] no handler of 2"},
	} {
		p, err := c.claim.Plan(c.found, noon)
		got := verdict(err)
		if err == nil {
			got = describe(p)
		} else if p.Kind != plan.Tickless || p.Handler != plan.NoHandler {
			t.Errorf("%s: the plan %q accompanies an error", name, describe(p))
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
