package singletontest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// The effect is a function call, which CrashEverywhere does not see. The crash before the next
// checkpoint still falls between the two.
func TestCrashEverywhereCrashesBetweenEffectAndCheckpoint(t *testing.T) {
	slow.SkipIfShort(t)
	recipients := []string{"a", "b", "c"}
	due := time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC) // the first tick
	type message struct{ to, key string }
	var sent []message
	setup := singletontest.Setup(func(*singletontest.World) { sent = nil })
	program := func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List: func(_ context.Context, after string) ([]string, bool, error) {
					if !runtest.Since(run).Before(due) || run.Tick.Before(due) {
						return nil, false, nil
					}
					return recipients[slices.Index(recipients, after)+1:], false, nil
				},
				Key:    func(to string) string { return to },
				Handle: func(_ context.Context, to, key string) error { sent = append(sent, message{to, key}); return nil },
			})
		}
	}

	repeated := map[string]bool{}
	withoutKeys := func(*singletontest.World) error {
		if len(sent) > len(recipients)+1 {
			t.Errorf("one fault caused several duplicates: %v", sent)
		}
		for i := 1; i < len(sent); i++ {
			if sent[i].to == sent[i-1].to {
				repeated[sent[i].to] = true
				return errors.New("duplicate")
			}
		}
		return nil
	}
	report, err := singletontest.Enumerate(t, spec, program, withoutKeys, setup)
	if err != nil || len(report.Failures()) == 0 || len(repeated) != len(recipients) {
		t.Errorf("duplicates for %v, want one for each recipient: %v", repeated, err)
	}

	singletontest.CrashEverywhere(t, spec, program, func(*singletontest.World) error {
		if distinct := slices.Compact(slices.Clone(sent)); len(distinct) != len(recipients) {
			return fmt.Errorf("a server that honors the keys delivers %v", distinct)
		}
		return nil
	}, setup)
}

func TestPartitionedLoopRequiresSharedOrPartitioned(t *testing.T) {
	spec := export
	spec.Partitions = 2
	errChecked := errors.New("stop before the cases with faults, which are slow")

	for shared, want := range map[bool]string{true: errChecked.Error(), false: "exactly one of partitioned"} {
		program := func(*singletontest.Process) singleton.Work {
			return func(ctx context.Context, run *singleton.Run) error {
				return singleton.Items(ctx, run, singleton.Loop[string]{
					Shared:   shared,
					ListPage: func(context.Context, string) ([]string, string, error) { return []string{"a", "b"}, "", nil },
					Key:      func(key string) string { return key },
					Handle:   func(context.Context, string, string) error { return nil },
				})
			}
		}

		_, err := singletontest.Enumerate(t, spec, program, func(*singletontest.World) error { return errChecked })
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Shared %t: got %v, want %q", shared, err, want)
		}
	}
}
