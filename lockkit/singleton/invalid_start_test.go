package singleton_test

import (
	"context"
	"errors"
	"testing"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestInvalidFirstStartFailsRun(t *testing.T) {
	for name, firstRun := range map[string]singleton.Work{
		"without a cursor": func(context.Context, *singleton.Run) error { return errBoom },
		"with a cursor": func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Checkpoint(ctx, "1"), errBoom)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				res, err := w.invoke(w.process("a"), spec, w.scheduled(0), firstRun)
				w.want(res, err, singleton.Failed)
				w.put(lockkit.Item{lockitem.AttrStart: s("yesterday")})

				res, err = w.invoke(w.process("a"), spec, w.scheduled(0), mustNotRun(t))
				w.want(res, err, singleton.Failed)
			})
		})
	}
}
