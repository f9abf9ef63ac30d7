package singleton_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

// The cursor of a partitioned tick also holds the tick's interval, so clearing it keeps the attribute.
func TestClearCursorRestartsListOfFinalHandler(t *testing.T) {
	pages := map[string]listedPage{"": {"a", "2"}, "2": {"b", ""}}
	blocked := true
	playCases(t, map[string]resumeCase{
		"remembered token is forgotten": {
			want: "[a a b] done 2",
			final: func(y *story) singleton.Work {
				return y.overTokens(0, func(token string) listedPage {
					if token == "2" && blocked {
						return listedPage{"b b", ""}
					}
					return pages[token]
				})
			},
			play: func(y *story) any {
				y.deliver(splitJob, dueOn(2), returnsNil)
				y.clearCursor()
				blocked = false
				y.deliver(splitJob, dueOn(2), returnsNil)
				return fmt.Sprint(y.effects, " ", y.state("job"))
			},
		},
	})
}

// If a list goes back only once, the repeated token is the correct successor of its page.
func TestSettingStoredCursorForgetsRepeatedToken(t *testing.T) {
	playCases(t, map[string]resumeCase{
		"list goes back once": {want: "[a b c b c d] done 2", play: func(y *story) any {
			pages := map[string]listedPage{"": {"a", "2"}, "2": {"b", "3"}, "3": {"c", "4"}, "4": {"d", ""}}
			list := y.overTokens(yieldingStep, func(token string) listedPage {
				if token == "3" && y.first("restart") {
					return listedPage{"c", "2"}
				}
				return pages[token]
			})
			var failure error
			work := func(ctx context.Context, run *singleton.Run) error {
				failure = list(ctx, run)
				return failure
			}
			y.deliverOften(work)
			if !strings.Contains(fmt.Sprint(failure), "page token is repeated") {
				return failure
			}
			y.setCursor(y.look("job").Cursor)
			return y.deliverOften(work)
		}},
	})
}
