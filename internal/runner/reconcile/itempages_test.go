package reconcile_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// tokenAPI is an API with opaque page tokens, and the job that sends a message for each of its items.
type tokenAPI struct {
	tokenSize int
	each      time.Duration
	// sending is called after a message is sent, and before the job knows.
	sending func(ctx context.Context, key string) error

	mu       sync.Mutex
	pages    [][]string
	rejects  bool // every token has expired
	requests int
	listed   map[string]bool
	sent     map[string][]string // idempotency keys by item
}

func newTokenAPI(pages, size int) *tokenAPI {
	api := &tokenAPI{tokenSize: 20, pages: make([][]string, pages), listed: map[string]bool{}, sent: map[string][]string{}}
	for i := range pages * size {
		api.pages[i/size] = append(api.pages[i/size], recipient(i))
	}
	return api
}

func (a *tokenAPI) list(_ context.Context, token string) (items []string, next string, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.requests++; a.rejects && token != "" {
		return nil, "", errors.New("the token has expired")
	}
	page, _ := strconv.Atoi(strings.TrimLeft(token, "&"))
	if page+1 < len(a.pages) {
		next = strconv.Itoa(page + 1)
		next = strings.Repeat("&", a.tokenSize-len(next)) + next
	}
	for _, key := range a.pages[page] {
		a.listed[key] = true
	}
	return slices.Clone(a.pages[page]), next, nil
}

func (a *tokenAPI) work(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{ListPage: a.list, Key: func(key string) string { return key }, Handle: a.send, Shared: true})
}

func (a *tokenAPI) send(ctx context.Context, key, idempotencyKey string) error {
	if !wait.For(ctx, a.each) {
		return ctx.Err()
	}
	a.locked(func() { a.sent[key] = append(a.sent[key], idempotencyKey) })
	if a.sending == nil {
		return nil
	}
	return a.sending(ctx, key)
}

func (a *tokenAPI) locked(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

// wantHandled checks that every item in the list has a message, and that the given number of messages
// are repeats at most.
func (a *tokenAPI) wantHandled(t *testing.T, maxRepeats int) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, key := range slices.Concat(a.pages...) {
		if a.listed[key] && len(a.sent[key]) == 0 {
			t.Errorf("%s was listed but not handled", key)
		}
	}
	repeats := 0
	for key, sent := range a.sent {
		if repeats += len(sent) - 1; len(slices.Compact(slices.Clone(sent))) != 1 {
			t.Errorf("%s has several idempotency keys: %v", key, sent)
		}
	}
	if repeats > maxRepeats {
		t.Errorf("%d repeats, want at most %d", repeats, maxRepeats)
	}
}

// finish runs the first tick to its end, in processes that can be killed. It returns the number of
// invocations.
func (a *tokenAPI) finish(t *testing.T) (invocations int) {
	t.Helper()
	program := func(p *singletontest.Process) singleton.Work {
		a.locked(func() { invocations++ })
		return func(ctx context.Context, run *singleton.Run) error {
			return a.work(context.WithValue(ctx, processKey{}, p), run)
		}
	}
	singletontest.Test(t, func(w *singletontest.World) {
		if results := w.Finish(daily(6*time.Hour, 0), program, scheduled(0)); !w.Completed(name).Equal(night) {
			w.T.Errorf("the tick is not completed: %v", results)
		}
	})
	return invocations
}

func kill(ctx context.Context) {
	if p, ok := ctx.Value(processKey{}).(*singletontest.Process); ok {
		p.Kill()
	}
}

// change reorders the page of an item, and lets it grow or shrink. It returns how many handled items
// it moves to the next page.
func (a *tokenAPI) change(rng *rand.Rand, key string) (moved int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := slices.IndexFunc(a.pages, func(page []string) bool { return slices.Contains(page, key) })
	page := a.pages[n]
	for range rng.IntN(3) {
		page = append(page, fmt.Sprint("new", rng.Uint64()))
	}
	rng.Shuffle(len(page), func(i, j int) { page[i], page[j] = page[j], page[i] })
	switch cut := rng.IntN(len(page) + 1); rng.IntN(4) {
	case 0: // some items are deleted
		page = page[:cut]
	case 1: // handled items leave the list
		page = slices.DeleteFunc(page, func(key string) bool { return len(a.sent[key]) > 0 })
	case 2: // the page ends earlier
		if n+1 < len(a.pages) {
			for _, key := range page[cut:] {
				moved += min(len(a.sent[key]), 1)
			}
			page, a.pages[n+1] = page[:cut], slices.Concat(page[cut:], a.pages[n+1])
		}
	}
	a.pages[n] = page
	return moved
}

func TestItemsHandlesEveryItemOfChangingPages(t *testing.T) {
	first := seed.First(t)
	for trial := range uint64(seed.Cases(t, 25)) {
		rng := rand.New(rand.NewPCG(first+trial, 0))
		api := newTokenAPI(2+rng.IntN(3), 1+rng.IntN(5))
		api.pages = slices.Insert(api.pages, rng.IntN(len(api.pages)+1), nil)
		interruptions, allowed := 0, 0
		api.sending = func(ctx context.Context, key string) error {
			if interruptions == 4 || rng.IntN(3) > 0 {
				return nil
			}
			interruptions++
			allowed += 1 + api.change(rng, key)
			switch rng.IntN(3) {
			case 0:
				kill(ctx)
				return nil
			case 1:
				return singleton.RetryAfter(time.Minute)
			}
			return errDown
		}
		api.finish(t)
		api.wantHandled(t, allowed)
		if missed := slices.DeleteFunc(slices.Concat(api.pages...), func(key string) bool { return api.listed[key] }); len(missed) > 0 {
			t.Errorf("never listed: %v", missed)
		}
		if t.Failed() {
			t.Fatalf("seed %d", first+trial)
		}
	}
}

func TestItemsListsEachPageOncePlusOncePerInvocation(t *testing.T) {
	api := newTokenAPI(50, 3)
	api.each = 25 * time.Second
	for _, empty := range []int{0, 7, 8, 49} {
		api.pages[empty] = nil
	}
	var once sync.Once
	api.sending = func(ctx context.Context, key string) error {
		if key == recipient(70) {
			once.Do(func() { kill(ctx) })
		}
		return nil
	}
	invocations := api.finish(t)
	api.wantHandled(t, 1)
	t.Logf("%d requests in %d invocations", api.requests, invocations)
	if len(api.sent) != 46*3 || invocations < 5 || api.requests >= 50+invocations {
		t.Errorf("%d items with %d requests in %d invocations", len(api.sent), api.requests, invocations)
	}
}

func TestItemsSavesTokensOfEmptyPages(t *testing.T) {
	api := newTokenAPI(12, 0)
	work := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			ListPage: func(ctx context.Context, token string) ([]string, string, error) {
				wait.For(ctx, time.Minute)
				return api.list(ctx, token)
			},
			Key: strings.ToLower, Handle: api.send,
		})
	}
	inStack(t, function{spec: daily(6*time.Hour, 0), work: work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		if s.wantCompleted(night, time.Hour); api.requests != 12 {
			t.Errorf("%d requests for 12 pages", api.requests)
		}
	})
}

func TestItemsFitsLongTokensAndFullPages(t *testing.T) {
	api := newTokenAPI(2, 200)
	api.tokenSize, api.pages[0] = 1024, nil
	api.pages[1][199] = strings.Repeat("k", 143)
	// The handled items leave the page, and as many new ones fill it.
	var once sync.Once
	api.sending = func(_ context.Context, key string) (err error) {
		if key == recipient(390) {
			once.Do(func() { err, api.pages[1] = errDown, slices.Concat(api.pages[1][190:], newTokenAPI(1, 190).pages[0]) })
		}
		return err
	}
	inStack(t, function{spec: daily(0, 0), work: api.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		s.want(scheduled(0), singleton.Completed)
		if api.wantHandled(t, 1); len(api.sent) != 390 {
			t.Errorf("%d items", len(api.sent))
		}
	})
}

func TestItemsRejectsInvalidPageBeforeHandlingIt(t *testing.T) {
	for cause, page := range map[string]struct {
		keys []string
		next string
	}{
		"page has 400 items":      {keys: newTokenAPI(1, 400).pages[0]},
		"token has 4000 bytes":    {[]string{"a"}, strings.Repeat("t", 4000)},
		"invalid page token":      {[]string{"a"}, "\xff"},
		"page token is repeated":  {[]string{"a"}, "second"},
		"item key is repeated":    {keys: []string{"a", "a"}},
		"must be a non-empty UTF": {keys: []string{"a", ""}},
	} {
		work := func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				ListPage: func(_ context.Context, token string) ([]string, string, error) {
					if token == "" {
						return nil, "second", nil
					}
					return page.keys, page.next, nil
				},
				Key:    func(key string) string { return key },
				Handle: func(_ context.Context, key, _ string) error { t.Errorf("%s: handled %q", cause, key); return nil },
			})
		}
		inStack(t, function{spec: daily(0, 0), work: work}, func(t *testing.T, s *stack) {
			t.Helper()
			if s.want(scheduled(0), singleton.Failed); !strings.Contains(s.look().Prev.Err, cause) {
				t.Errorf("recorded %q, want %q", s.look().Prev.Err, cause)
			}
		})
	}
}

func TestItemsKeepsRejectedTokenAndRejectsOtherKindOfList(t *testing.T) {
	api := newTokenAPI(2, 2)
	api.rejects = true
	inStack(t, function{spec: daily(0, 0), work: api.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		s.want(scheduled(0), singleton.Failed)
		if at, err := itemloop.Parse(s.look().Cursor); at.Token == "" || err != nil || api.requests != 3 {
			t.Errorf("cursor %s after %d requests", s.look().Cursor, api.requests)
		}
		s.update(func() { s.fn.work = (&mailer{recipients: 4}).work })
		if _, err := s.run(scheduled(0)); !errors.Is(err, singleton.ErrInvalidCursor) {
			t.Errorf("got %v, want an invalid cursor", err)
		}
		s.update(func() { s.fn.work, api.rejects = api.work, false })
		s.want(scheduled(0), singleton.Completed)
		if api.wantHandled(t, 0); len(api.sent) != 4 {
			t.Errorf("sent %v", api.sent)
		}
	})
}

func TestItemsSkipsRequestedItemOfReorderedPage(t *testing.T) {
	api := newTokenAPI(1, 4)
	api.sending = func(_ context.Context, key string) error { return map[string]error{"r001": errDown}[key] }
	inStack(t, function{spec: daily(0, 0), work: api.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		at, _ := itemloop.Parse(s.look().Cursor)
		at.SkipNext = true
		s.ok(s.ctl.SetCursor(t.Context(), s.look(), night, at.String()))
		slices.Reverse(api.pages[0])
		s.want(scheduled(0), singleton.Completed)
		if api.wantHandled(t, 0); !slices.Equal(skippedKeys(s.look().Skipped), []string{"r001"}) {
			t.Errorf("skipped %v", s.look().Skipped)
		}
	})
}

// A changed cursor counts as progress, which resets the failed attempts and their backoff.
func TestItemsKeepsCursorOfFailingPageThatReorders(t *testing.T) {
	api := newTokenAPI(1, 4)
	api.sending = func(_ context.Context, key string) error {
		return map[string]error{"r002": errDown, "r003": errDown}[key]
	}
	inStack(t, function{spec: daily(0, 0), work: api.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		before := s.look().Cursor
		slices.Reverse(api.pages[0])
		if s.want(scheduled(0), singleton.Failed); s.look().Cursor != before {
			t.Errorf("the cursor changed from %s to %s", before, s.look().Cursor)
		}
	})
}

func TestItemsHandlesEveryItemOfPartitionedList(t *testing.T) {
	segments := newTokenAPI(4, 25)
	work := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			List: func(_ context.Context, after string) ([]string, bool, error) {
				segment := segments.pages[run.Partition]
				return segment[slices.Index(segment, after)+1:], false, nil
			},
			Partitioned: true, Key: strings.ToLower, Handle: segments.send,
		})
	}
	whole := newTokenAPI(4, 25)
	for api, work := range map[*tokenAPI]singleton.Work{segments: work, whole: whole.work} {
		inStack(t, function{spec: daily(time.Hour, 4), work: work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			s.wantCompleted(night, time.Hour)
			if api.wantHandled(t, 0); len(api.sent) != 100 {
				t.Errorf("%d of 100 items", len(api.sent))
			}
		})
	}
}
