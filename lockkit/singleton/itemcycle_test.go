package singleton_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// listedPage is a page of space-separated keys.
type listedPage struct{ keys, next string }

func (y *story) overTokens(each time.Duration, list func(token string) listedPage) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			ListPage: func(_ context.Context, token string) ([]string, string, error) {
				page := list(token)
				return strings.Fields(page.keys), page.next, nil
			},
			Key: func(k string) string { return k },
			Handle: func(_ context.Context, k, _ string) error {
				time.Sleep(each)
				y.do(k)
				return nil
			},
		})
	}
}

// deliverOften delivers January 2 many times, and returns the handled items and the last completed day.
func (y *story) deliverOften(work singleton.Work) any {
	for range 12 {
		y.once(shortJob, dueOn(2), work)
	}
	return fmt.Sprint(y.effects, " done ", y.look("job").Tick.Day())
}

func fixedList(want string, each time.Duration, pages map[string]listedPage) resumeCase {
	return resumeCase{want: want, play: func(y *story) any {
		return y.deliverOften(y.overTokens(each, func(token string) listedPage { return pages[token] }))
	}}
}

func TestNullTokenEndsScan(t *testing.T) {
	const key = `{"id":{"N":"1"}}`
	playCases(t, map[string]resumeCase{
		"after a key": fixedList("[a b c] done 2", 0, map[string]listedPage{"": {"a b", key}, "null": {"a b", key}, key: {"c", "null"}}),
		"one page":    fixedList("[a b] done 2", 0, map[string]listedPage{"": {"a b", "null"}, "null": {"a b", "null"}}),
		"a user is named null": fixedList("[ann null otto zoe] done 2", 0,
			map[string]listedPage{"": {"ann", "ann"}, "ann": {"null", "null"}, "null": {"otto", "otto"}, "otto": {"zoe", ""}}),
		"after text with a brace": fixedList("[a b c] done 2", 0, map[string]listedPage{"": {"a", "{x"}, "{x": {"b", "null"}, "null": {"c", ""}}),
	})
}

func TestListThatCyclesFails(t *testing.T) {
	ring := map[string]listedPage{"": {"a", "2"}, "0": {"a", "2"}, "2": {"b", "3"}, "3": {"c", "0"}}
	playCases(t, map[string]resumeCase{
		"within a run": fixedList("[a b c] done 1", 0, ring),
		"across runs":  fixedList("[a b c a b c] done 1", yieldingStep, ring),
		"until the API recovers": {want: "[a b c] done 2", play: func(y *story) any {
			return y.deliverOften(y.overTokens(0, func(token string) listedPage {
				if token == "2" && (y.first("once") || y.first("twice")) {
					return listedPage{"b", "2"}
				}
				return map[string]listedPage{"": {"a", "2"}, "2": {"b", "3"}, "3": {"c", ""}}[token]
			}))
		}},
		"until an operator restarts it": {want: "[a b a b c] done 2", play: func(y *story) any {
			pages := map[string]listedPage{"": {"a", "2"}, "2": {"b", "3"}, "3": {"c", "2"}}
			work := y.overTokens(0, func(token string) listedPage { return pages[token] })
			y.once(shortJob, dueOn(2), work)
			pages["3"] = listedPage{"c", ""}
			y.setCursor(`{"items_token":""}`)
			return y.deliverOften(work)
		}},
		"List wraps around": {want: "[a b c] done 1", play: func(y *story) any {
			next := map[string]string{"": "a", "a": "b", "b": "c", "c": "a"}
			return y.deliverOften(func(ctx context.Context, run *singleton.Run) error {
				return singleton.Items(ctx, run, singleton.Loop[string]{
					List:   func(_ context.Context, after string) ([]string, bool, error) { return []string{next[after]}, true, nil },
					Key:    func(k string) string { return k },
					Handle: func(_ context.Context, k, _ string) error { y.do(k); return nil },
				})
			})
		}},
	})
}

func TestKeysOnSeveralPagesAreAllHandled(t *testing.T) {
	playCases(t, map[string]resumeCase{
		"with a warning": {want: "[a b b b c] done 2", play: func(y *story) any {
			pages := []string{"a b", "b", "b", "c"}
			y.once(shortJob, dueOn(2), y.overTokens(0, func(token string) listedPage {
				n, _ := strconv.Atoi(token)
				if n == len(pages)-1 {
					return listedPage{keys: pages[n]}
				}
				return listedPage{pages[n], strconv.Itoa(n + 1)}
			}))
			y.wantWarning("an item is on two pages")
			return fmt.Sprint(y.effects, " ", y.state("job"))
		}},
	})
}
