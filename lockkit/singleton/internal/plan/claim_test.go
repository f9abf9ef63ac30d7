package plan_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	paused  = lockkit.Item{lockitem.AttrPaused: wire.Pause{ID: "p"}.Value()}
	stopped = lockkit.Item{lockitem.AttrChain: wire.Chain{StoppedBy: "operator"}.Value()}
)

func waiting(hour int) lockkit.Item {
	entry := plan.Waiter{Tick: at(hour).UnixMilli(), Until: at(12).UnixMilli() + 1}
	return lockkit.Item{lockitem.AttrWaiting: &types.AttributeValueMemberL{Value: []types.AttributeValue{entry.Value()}}}
}

func TestAdmitRecordsTickAndChoosesLock(t *testing.T) {
	for name, c := range map[string]struct {
		spec   job.Spec
		tick   events.Tick
		stored lockkit.Item
		want   string
	}{
		"delivery":                     {long, scheduled(10), done(9), "report, chained, pending 10"},
		"late delivery":                {long, scheduled(10), pending(11), "report, chained, pending 11"},
		"completed":                    {long, scheduled(9), done(9), "duplicate"},
		"early":                        {long, scheduled(13), nil, "not due"},
		"paused":                       {long, scheduled(10), paused, "paused"},
		"invalid item":                 {long, scheduled(10), invalid("pending"), "invalid"},
		"repeated delivery after stop": {long, scheduled(10), item(pending(10), stopped), "stopped"},
		"newer tick after stop":        {long, scheduled(11), item(pending(10), stopped), "report, chained, pending 11"},
		"manual tick after stop":       {long, events.Tick{Time: at(10)}, item(pending(10), stopped), "report, chained, pending 10"},
		"rerun":                        {long, forced(9, ""), item(done(9), pending(10), stopped), "report, forced, pending 10"},
		"forced, not completed":        {long, forced(10, ""), done(9), "report, chained, pending 10"},
		"continuation":                 {long, continuation(10), pending(10), "report, chained, pending 10"},
		"forged continuation":          {long, continuation(11), pending(10), "skipped"},
		"after, recorded tick":         {after, events.Tick{Time: at(10)}, pending(10), "report, chained, pending 10"},
		"after, newer tick":            {after, scheduled(11), pending(10), "not due"},
		"after, newer forced tick":     {after, forced(10, ""), done(9), "not due"},
		"after, forced invalid item":   {after, forced(10, ""), invalid("pending"), "invalid"},
		"after, rerun":                 {after, events.Tick{Time: at(9), Force: true, Since: at(8)}, item(done(9), pending(9)), "report, forced, pending 9"},
		"after, rerun without a start": {after, forced(9, ""), item(done(9), pending(9)), "not due"},
		"after, forged continuation":   {after, continuation(11), pending(10), "skipped"},
		"FinishWithin removed":         {hourly, continuation(10), pending(10), "skipped"},
		"Partitions removed":           {long, continuation(10), opened(10), "tick open"},
		"partition":                    {split, partition(10, 1), item(pending(10), opened(10)), "report#p01, chained, above 5, pending 10"},
		"partition, raised token":      {split, partition(10, 1), item(pending(10), opened(10), lockkit.Item{"fence": attribute.Number(9)}), "report#p01, chained, above 9, pending 10"},
		"partition beyond the count":   {split, partition(10, 2), item(pending(10), opened(10)), "skipped"},
		"partition of another tick":    {split, partition(9, 1), item(pending(10), opened(10)), "skipped"},
		"delivery during an open tick": {split, scheduled(11), item(pending(10), opened(10)), "report, chained, closes, pending 11"},
	} {
		p, unreadable := wire.ReadProgress(c.stored, noon.Local)
		claim, err := plan.Claim{Spec: c.spec, Delivery: c.tick}.Admit(&p, unreadable, noon)
		words := []string{claim.Lock()}
		for _, w := range []struct {
			applies bool
			text    string
		}{
			{claim.Chained, "chained"},
			{claim.Delivery.Force, "forced"},
			{claim.Closes(), "closes"},
			{claim.Floor > 0, fmt.Sprint("above ", claim.Floor)},
			{true, fmt.Sprint("pending ", p.Pending.Hour())},
		} {
			if w.applies {
				words = append(words, w.text)
			}
		}
		if got := cmp.Or(verdict(err), strings.Join(words, ", ")); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAcquireConditionsAndTheirChecks(t *testing.T) {
	ordinary := plan.Claim{Spec: job.Spec{}, Delivery: scheduled(10)}
	ordered := plan.Claim{Spec: job.Spec{Policy: job.Wait}, Delivery: scheduled(10), InOrder: true}
	chained := plan.Claim{Spec: split, Delivery: scheduled(10), Chained: true}
	closing := chained
	closing.Open = openCursor(10, wire.Open{Count: 2})
	for name, c := range map[string]struct {
		claim      plan.Claim
		attributes string // the attributes that the acquire's condition reads
		item       lockkit.Item
		want       string
	}{
		"new tick":                    {ordinary, "paused tick", done(9), ""},
		"completed tick":              {ordinary, "paused tick", item(done(10), paused), "duplicate"},
		"older tick":                  {ordinary, "paused tick", done(11), "superseded"},
		"paused":                      {ordinary, "paused tick", paused, "paused"},
		"invalid pause":               {ordinary, "paused tick", invalid("paused"), "invalid"},
		"completed, with a queue":     {plan.Claim{Spec: queue, Delivery: scheduled(10)}, "paused tick", item(done(10), pending(11)), ""},
		"forced":                      {plan.Claim{Delivery: forced(10, "")}, "paused", done(11), ""},
		"without a tick":              {plan.Claim{}, "paused", paused, "paused"},
		"older tick waits":            {ordered, "paused tick waiting", waiting(9), "older waits"},
		"same tick waits":             {ordered, "paused tick waiting", waiting(10), ""},
		"completed tick waits":        {ordered, "paused tick waiting", item(done(9), waiting(9)), ""},
		"stopped after admission":     {chained, "chain cursor paused tick", stopped, "stopped"},
		"opened after admission":      {chained, "chain cursor paused tick", opened(10), "queued"},
		"closing":                     {closing, "chain cursor paused tick", opened(10), ""},
		"closing, another tick opens": {closing, "chain cursor paused tick", opened(11), "queued"},
		"partition":                   {plan.Claim{Spec: split, Delivery: partition(10, 0), Chained: true}, "paused tick", done(10), "duplicate"},
	} {
		add := wire.NewAddition()
		c.claim.Require(add, lockhook.Write{}, noon)
		read := slices.DeleteFunc(slices.Sorted(maps.Keys(add.Names)), func(alias string) bool {
			return !strings.Contains(add.Condition, "attribute_not_exists("+alias)
		})
		if got := strings.ReplaceAll(strings.Join(read, " "), "#", ""); got != c.attributes {
			t.Errorf("%s: the condition %q reads %q, want %q", name, add.Condition, got, c.attributes)
		}
		if got := verdict(c.claim.Check(c.item, noon)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAdmitDoesNotQueueSecondFiringOfRule(t *testing.T) {
	fire := func(p *wire.Progress, after time.Duration) error {
		_, err := plan.Claim{Spec: long, InOrder: true, Delivery: events.Tick{Time: at(10).Add(after), Source: events.KindRule}}.Admit(p, nil, noon)
		return err
	}
	var p wire.Progress
	if err := cmp.Or(fire(&p, 0), fire(&p, 2*time.Second)); err != nil || !p.Pending.Equal(at(10)) {
		t.Errorf("pending %s, %v", p.Pending, err)
	}
	p, _ = wire.ReadProgress(item(done(10), lockkit.Item{lockitem.AttrChain: p.Chain.Value()}), noon.Local)
	if second, next := verdict(fire(&p, 2*time.Second)), fire(&p, time.Minute); second != "duplicate" || next != nil {
		t.Errorf("after completion: second firing %q, next tick %v", second, next)
	}
}
