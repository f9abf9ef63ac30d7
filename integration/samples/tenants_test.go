package samples

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

type user struct{ tenant, id string }

type directory interface {
	Users(ctx context.Context, tenant, token string) (users []user, next string, err error)
	Notify(ctx context.Context, u user, idempotencyKey string) error
}

func notify(ctx context.Context, run *solotick.Run, api directory, tenants []string) error {
	tenants = slices.Sorted(slices.Values(tenants))
	return solotick.Items(ctx, run, solotick.Loop[user]{
		ListPage: func(ctx context.Context, token string) ([]user, string, error) {
			tenant, page, _ := strings.Cut(token, "/")
			i, found := slices.BinarySearch(tenants, tenant)
			if i == len(tenants) {
				return nil, "", nil
			} else if !found { // the start, or a removed tenant
				return nil, tenants[i] + "/", nil
			}
			users, next, err := api.Users(ctx, tenant, page)
			if next != "" {
				next = tenant + "/" + next
			} else if i+1 < len(tenants) {
				next = tenants[i+1] + "/"
			}
			return users, next, err
		},
		Key:    func(u user) string { return u.tenant + "/" + u.id },
		Handle: api.Notify,
	})
}

// tenantAPI has the same two user IDs in every tenant, with an empty page between them.
type tenantAPI struct {
	tenants  []string
	down     user
	notified map[user][]string // idempotency keys
}

func (a *tenantAPI) Users(_ context.Context, tenant, token string) (users []user, next string, _ error) {
	page, _ := strconv.Atoi(strings.TrimPrefix(token, "page/"))
	if page != 1 {
		users = []user{{tenant, strconv.Itoa(page)}}
	}
	if page < 2 {
		next = fmt.Sprint("page/", page+1)
	}
	return users, next, nil
}

func (a *tenantAPI) Notify(_ context.Context, u user, idempotencyKey string) error {
	if u == a.down {
		return errors.New("unavailable")
	}
	a.notified[u] = append(a.notified[u], idempotencyKey)
	return nil
}

func (a *tenantAPI) program(*singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error {
		if !runtest.Since(run).Before(tick) || run.Tick.Before(tick) {
			return nil
		}
		return notify(ctx, run, a, a.tenants)
	}
}

func (a *tenantAPI) check(users, maxRepeats int) error {
	messages, keys := 0, map[string]bool{}
	for _, sent := range a.notified {
		for _, key := range sent {
			messages, keys[key] = messages+1, true
		}
	}
	if len(a.notified) != users || len(keys) != users || messages > users+maxRepeats {
		return fmt.Errorf("notified %v, want %d users", a.notified, users)
	}
	return nil
}

func TestNotifyCoversEveryTenantDespiteCrash(t *testing.T) {
	api := &tenantAPI{tenants: []string{"b", "a"}}
	singletontest.CrashEverywhere(t, hourly, api.program, func(*singletontest.World) error { return api.check(4, 1) },
		singletontest.Setup(func(*singletontest.World) { api.notified = map[user][]string{} }))
}

func TestNotifyContinuesAfterItsTenantIsRemoved(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		api := &tenantAPI{tenants: []string{"c", "b", "a"}, down: user{"b", "2"}, notified: map[user][]string{}}
		wantOutcome(w.T, w.Deliver(hourly, api.program, singletontest.At(tick)), singleton.Failed)
		api.tenants = []string{"c", "a"}
		w.Finish(hourly, api.program, singletontest.At(tick))
		must(w.T, api.check(5, 0))
	})
}
