package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var (
	shortJob = job.Spec{Name: "job", Schedule: "cron(0 0 * * ? *)", Timeout: 2 * time.Minute}
	longJob  = job.Spec{Name: "job", Schedule: "cron(0 0 * * ? *)", Timeout: 2 * time.Minute, FinishWithin: time.Hour}
	splitJob = job.Spec{Name: "job", Schedule: "cron(0 0 * * ? *)", Timeout: 2 * time.Minute, FinishWithin: time.Hour, Partitions: 2}

	err503 = errors.New("status 503")
)

// yieldingStep is so slow that a loop yields after one step.
const yieldingStep = 50 * time.Second

// january returns the tick of a daily job.
func january(day int) time.Time { return time.Date(2000, 1, day, 0, 0, 0, 0, time.UTC) }

func dueOn(day int) events.Tick { return singletontest.At(january(day)) }

// forcedOn returns the event that `solotick run --force` sends.
func forcedOn(day int, id string) events.Tick {
	return events.Tick{Time: january(day), Source: events.KindManual, Force: true, Since: january(day - 1), Rerun: id}
}

func asProgram(work singleton.Work) singletontest.Program {
	return func(*singletontest.Process) singleton.Work { return work }
}

func returnsNil(context.Context, *singleton.Run) error { return nil }

// A loopStory is a scenario for a daily job that has completed January 1.
type loopStory struct {
	play  func(y *story)
	final func(y *story) singleton.Work

	outcomes string // of the invocations, without repetitions
	effects  string // of the handlers
	state    string // see story.state
}

func playStories(t *testing.T, stories map[string]loopStory) {
	t.Helper()
	for name, c := range stories {
		t.Run(name, func(t *testing.T) {
			y := &story{seen: map[string]bool{}}
			var opts []singletontest.Option
			if c.final != nil {
				opts = append(opts, singletontest.Final(asProgram(func(ctx context.Context, run *singleton.Run) error {
					if run.Tick.Equal(january(1)) {
						return nil
					}
					return c.final(y)(ctx, run)
				})))
			}
			singletontest.Test(t, func(w *singletontest.World) {
				y.World, y.controls = w, control.New(w.Process().Locks())
				w.Deliver(shortJob, asProgram(returnsNil), dueOn(1))
				c.play(y)
				got := [...]string{strings.Join(slices.Compact(y.outcomes), " "), strings.Join(y.effects, " "), y.state("job")}
				if want := [...]string{c.outcomes, c.effects, c.state}; got != want {
					w.T.Errorf("outcomes, effects and state:\n got %q\nwant %q\nlast error: %s", got, want, y.last.Error)
				}
			}, opts...)
		})
	}
}

// story records what the invocations of a loopStory do.
type story struct {
	*singletontest.World
	controls *control.Controls
	outcomes []string
	last     singleton.Result

	mu      sync.Mutex
	effects []string
	seen    map[string]bool
}

func (y *story) do(effect ...any) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.effects = append(y.effects, fmt.Sprint(effect...))
}

// first reports whether this is the first call with the name.
func (y *story) first(name string) bool {
	y.mu.Lock()
	defer y.mu.Unlock()
	first := !y.seen[name]
	y.seen[name] = true
	return first
}

// upload fails once.
func (y *story) upload() error {
	if y.first("upload") {
		return err503
	}
	y.do("upload")
	return nil
}

// pages returns a loop over n pages. The optional function runs before each page, and can fail it.
func (y *story) pages(n int, each time.Duration, before ...func(page int) error) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(_ context.Context, at int) ([]types.TransactWriteItem, int, error) {
			for _, f := range before {
				if err := f(at); err != nil {
					return nil, 0, err
				}
			}
			time.Sleep(each)
			y.do("p", at)
			return nil, (at + 1) % n, nil
		})
	}
}

// failsOnce returns a function for story.pages that fails one page once.
func (y *story) failsOnce(page int, err error) func(int) error {
	return func(at int) error {
		if at == page && y.first(fmt.Sprint("page ", page)) {
			return err
		}
		return nil
	}
}

func (y *story) items(each time.Duration, keys ...string) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			List: func(_ context.Context, after string) ([]string, bool, error) {
				return slices.DeleteFunc(slices.Clone(keys), func(k string) bool { return k <= after }), false, nil
			},
			Key:    func(k string) string { return k },
			Handle: func(_ context.Context, k, _ string) error { time.Sleep(each); y.do(k); return nil },
			Shared: true,
		})
	}
}

// inOrder returns a handler that runs steps until one fails.
func inOrder(steps ...singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		for _, step := range steps {
			if err := step(ctx, run); err != nil {
				return err
			}
		}
		return nil
	}
}

func ignoring(step singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		_ = step(ctx, run)
		return nil
	}
}

func retrying(step singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) (err error) {
		for range 3 {
			if err = step(ctx, run); err == nil {
				break
			}
		}
		return err
	}
}

func calling(f func() error) singleton.Work {
	return func(context.Context, *singleton.Run) error { return f() }
}

func commitsNothing(ctx context.Context, run *singleton.Run) error { return run.Commit(ctx) }

// unlessResumed returns a handler that calls instead, and not work, in a run that inherits a cursor.
func unlessResumed(work, instead singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		if run.Cursor != "" {
			return instead(ctx, run)
		}
		return work(ctx, run)
	}
}

// leavesLoop returns a handler that writes one of three pages, and hides an error in its continuation.
func (y *story) leavesLoop() singleton.Work {
	return unlessResumed(y.pages(3, yieldingStep), returnsNil)
}

// deliver sends a tick, and repeats it as the observer, Lambda or `solotick run --force` would.
func (y *story) deliver(spec job.Spec, tick events.Tick, work singleton.Work) {
	if spec.FinishWithin > 0 && !tick.Time.IsZero() && !tick.Force {
		for _, e := range y.Finish(spec, asProgram(work), tick) {
			y.note(e)
		}
		return
	}
	for range 3 {
		if y.once(spec, tick, work); !y.last.Outcome.IsError() && y.last.Outcome != singleton.Continued {
			return
		}
	}
}

func (y *story) once(spec job.Spec, tick events.Tick, work singleton.Work) {
	y.note(y.Deliver(spec, asProgram(work), tick))
}

func (y *story) note(e singletontest.Ended) {
	text := string(e.Result.Outcome)
	if e.Result.Committed {
		text += "+committed"
	}
	if e.Result.Gap != nil {
		text += "+gap"
	}
	y.outcomes, y.last = append(y.outcomes, text), e.Result
}

func (y *story) look(name string) control.State {
	y.T.Helper()
	s, err := y.controls.Look(y.T.Context(), name)
	y.must(err)
	return s
}

func (y *story) must(err error) {
	y.T.Helper()
	if err != nil {
		y.T.Fatal(err)
	}
}

func (y *story) wantWarning(part string) {
	y.T.Helper()
	if !strings.Contains(y.last.Warning, part) {
		y.T.Errorf("warning %q, want %q in it", y.last.Warning, part)
	}
}

// state describes what an operator can see of a job. Ticks are days in January.
func (y *story) state(name string) string {
	s := y.look(name)
	text := fmt.Sprint("done ", s.Tick.Day())
	if s.Cursor != "" {
		text += ", cursor " + cursorName(s.Cursor)
	}
	if s.Gap != nil && !s.Gap.From.IsZero() {
		text += fmt.Sprintf(", gap %d-%d", s.Gap.From.Day(), s.Gap.To.Day())
	}
	for _, u := range s.Undone {
		text += fmt.Sprintf(", undone %d-%d", u.Since.Day(), u.Tick.Day())
		if u.Partition != nil {
			text += fmt.Sprint(" in partition ", *u.Partition)
		}
		if u.Final {
			text += " in final"
		}
		if u.Resumes {
			text += " from " + cursorName(u.Cursor)
		}
	}
	for _, r := range s.Redo {
		text += fmt.Sprint(", redo ", r.Tick.Day())
	}
	if i := s.Ignored; i != nil && i.AfterCommit {
		text += fmt.Sprintf(", after commit %d: %.30s", i.Tick.Day(), i.Err)
	} else if i != nil {
		text += fmt.Sprintf(", swallowed %d: %.30s", i.Tick.Day(), i.Err)
	}
	return text
}

func cursorName(cursor string) string {
	switch {
	case itemloop.IsFinished(cursor):
		return "finished"
	case itemloop.IsRefused(cursor):
		return "refused"
	default:
		return cursor
	}
}
