package lockkit_test

import (
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// peer imitates a lock client written in another language. It uses only the attributes that all
// such clients share, and writes no timestamps.
type peer struct {
	w              *world
	owner, version string
}

// update sends one UpdateItem on the lock, with the names and values that the
// expressions use.
func (p *peer) update(update, condition string, values map[string]types.AttributeValue) (map[string]types.AttributeValue, error) {
	names := map[string]string{"#t": "_type", "#o": "owner", "#r": "rvn", "#f": "fence", "#l": "leaseMs", "#h": "holder"}
	for alias := range names {
		if !strings.Contains(update+condition, alias) {
			delete(names, alias)
		}
	}
	out, err := p.w.client.UpdateItem(p.w.t.Context(), &dynamodb.UpdateItemInput{
		TableName: aws.String(table), Key: key(), UpdateExpression: aws.String(update), ConditionExpression: aws.String(condition),
		ExpressionAttributeNames: names, ExpressionAttributeValues: values, ReturnValues: types.ReturnValueAllNew,
	})
	if err != nil {
		return nil, err
	}
	return out.Attributes, nil
}

// acquire takes a free lock, or takes over from the given owner and version.
func (p *peer) acquire(seenOwner, seenVersion string) (token int64, err error) {
	p.owner, p.version = rand.Text(), rand.Text()
	values := map[string]types.AttributeValue{":lock": s("LOCK"), ":o": s(p.owner), ":r": s(p.version), ":l": n("30000"), ":one": n("1")}
	condition := "attribute_not_exists(#o)"
	if seenOwner != "" {
		condition = "#o = :so AND #r = :sr"
		values[":so"], values[":sr"] = s(seenOwner), s(seenVersion)
	}
	item, err := p.update("SET #t = :lock, #o = :o, #r = :r, #l = :l REMOVE #h ADD #f :one", condition, values)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(item["fence"].(*types.AttributeValueMemberN).Value, 10, 64)
}

func (p *peer) renew() error {
	p.version = rand.Text()
	_, err := p.update("SET #r = :r", "#o = :o", map[string]types.AttributeValue{":r": s(p.version), ":o": s(p.owner)})
	return err
}

func (p *peer) release() error {
	_, err := p.update("REMOVE #o, #l, #h", "#o = :o", map[string]types.AttributeValue{":o": s(p.owner)})
	return err
}

func TestInteroperatesWithOtherClients(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		p := &peer{w: w}
		ours := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
		if _, err := p.acquire("", ""); err == nil {
			t.Fatal("the peer took a held lock")
		}
		w.release(ours)

		// The peer holds the lock and renews it. lockkit must ignore any timestamp from an earlier
		// holder.
		last := ours.Token()
		token, err := p.acquire("", "")
		if err != nil || token != last+1 {
			t.Fatalf("the peer got token %d, %v; want the token after %d", token, err, last)
		}
		w.putItem(with(w.item(), "at", &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(ours.Owner()), "ms": n(strconv.FormatInt(time.Now().UnixMilli(), 10))}}))
		stop := p.startHeartbeat()
		_, err = w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpWhenAlive())
		if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive || held.Holder != "" || held.Token != token {
			t.Errorf("a live peer: got %v, want a HeldError with Alive set and the peer's token", err)
		}
		stop()

		// The peer dies, and lockkit takes over.
		ours = w.acquire(w.process())
		if former, ok := ours.Takeover(); !ok || former.Owner != p.owner || ours.Token() != token+1 {
			t.Errorf("token %d, taken over from %+v; want the next token and the peer", ours.Token(), former)
		}
		if err := p.renew(); err == nil {
			t.Error("the dead peer renewed")
		}

		// The lockkit holder dies. The peer takes over and leaves lockkit's extra attributes in
		// place.
		w.putItem(with(w.item(), lockitem.AttrTick, n("5")))
		w.crash(ours)
		seen := w.item()
		time.Sleep(lease)
		token, err = p.acquire(seen["owner"].(*types.AttributeValueMemberS).Value, seen["rvn"].(*types.AttributeValueMemberS).Value)
		if err != nil || token != ours.Token()+1 {
			t.Fatalf("the peer's takeover: token %d, %v; want the next token", token, err)
		}
		if got, want := attributeNames(w.item()), "_type at fence leaseMs owner pk rvn sk tick"; got != want {
			t.Errorf("the item has %s, want %s", got, want)
		}
		if err := w.write(ours, "stale"); err == nil {
			t.Error("our stale write was accepted")
		}
		if err := p.release(); err != nil {
			t.Fatal(err)
		}
		next := w.acquire(w.process())
		if next.Token() != token+1 {
			t.Errorf("token %d follows the peer's %d, want consecutive tokens", next.Token(), token)
		}
		w.release(next)
	})
}

// startHeartbeat renews the lock until the returned function is called.
func (p *peer) startHeartbeat() (stop func()) {
	done := make(chan struct{})
	wait := background(func() {
		for tick := time.NewTicker(lease / 3); ; {
			select {
			case <-done:
				tick.Stop()
				return
			case <-tick.C:
				_ = p.renew()
			}
		}
	})
	return func() { close(done); wait() }
}

// A table restored from a backup reuses tokens. The documented recovery write raises the token
// above all earlier ones and ends the current lease.
func TestTokensOfARestoredTableCanBeRaised(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		backup := w.item()
		for range 5 {
			w.release(l)
			l = w.acquire(w.process())
		}
		restore := func() {
			t.Helper()
			if err := w.db.Put(table, backup); err != nil {
				t.Fatal(err)
			}
		}
		restore()
		if next := w.acquire(w.process()); next.Token() > l.Token() {
			t.Errorf("token %d is above %d, so the restore did not reuse tokens", next.Token(), l.Token())
		}
		restore()
		time.Sleep(time.Second)
		now := time.Now().UnixMilli()
		_, err := w.db.Client().UpdateItem(t.Context(), &dynamodb.UpdateItemInput{
			TableName: aws.String(table), Key: key(),
			ConditionExpression: aws.String("attribute_exists(fence)"), UpdateExpression: aws.String("SET fence = :now"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":now": n(strconv.FormatInt(now, 10))},
		})
		if err != nil {
			t.Fatal(err)
		}
		if next := w.acquire(w.process()); next.Token() != now+1 || next.Token() <= l.Token() {
			t.Errorf("got token %d, want more than both the old token %d and the raised token %d", next.Token(), l.Token(), now)
		}
		if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("Renew by the previous holder: got %v, want ErrLeaseLost", err)
		}
	})
}
