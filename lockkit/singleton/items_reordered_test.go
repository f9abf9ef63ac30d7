package singleton_test

import (
	"context"
	"slices"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

type letter struct {
	id   string
	sent bool
}

// mailing returns a handler whose loop lists the slice that afterSending edits.
func (y *story) mailing(afterSending func(listed []letter, id string)) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		var listed []letter
		return singleton.Items(ctx, run, singleton.Loop[letter]{
			List: func(_ context.Context, after string) ([]letter, bool, error) {
				listed = slices.DeleteFunc([]letter{{id: "a"}, {id: "b"}, {id: "c"}}, func(l letter) bool { return l.id <= after })
				return listed, false, nil
			},
			Key: func(l letter) string { return l.id },
			Handle: func(_ context.Context, l letter, _ string) error {
				if !l.sent {
					y.do(l.id)
					afterSending(listed, l.id)
				}
				return nil
			},
		})
	}
}

func TestItemsChecksKeyBeforeEachItem(t *testing.T) {
	remove := func(listed []letter, id string) {
		_ = slices.DeleteFunc(listed, func(l letter) bool { return l.id == id })
	}
	markLast := func(listed []letter, _ string) { listed[len(listed)-1].sent = true }

	playStories(t, map[string]loopStory{
		"Handle removes its item": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), y.mailing(remove)) },
			outcomes: "failed completed+committed", effects: "a b c", state: "done 2",
		},
		"Handle edits a later item": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), y.mailing(markLast)) },
			outcomes: "completed+committed", effects: "a b", state: "done 2",
		},
	})
}
