package solotick_test

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var pagedJob = job.Spec{Name: "paged job", Timeout: 5 * time.Minute}

// paged returns a job that calls Pages. Each page sleeps for the given duration, writes
// nothing and returns next(cursor).
func paged[C any](takes time.Duration, next func(C) C) singletontest.Program {
	return func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			return solotick.Pages(ctx, run, func(_ context.Context, cursor C) ([]types.TransactWriteItem, C, error) {
				time.Sleep(takes)
				return nil, next(cursor), nil
			})
		}
	}
}

func TestPagesYieldsInTimeAndResumes(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		var seen []int
		program := paged(70*time.Second, func(n int) int { seen = append(seen, n); return (n + 1) % 5 })
		tick := singletontest.At(time.Now())
		if e := w.Deliver(pagedJob, program, tick); e.Result.Outcome != singleton.OutOfTime || len(seen) != 3 {
			t.Errorf("first run: %s after pages %v, want a yield after three pages", e, seen)
		}
		if e := w.Deliver(pagedJob, program, tick); e.Result.Outcome != singleton.Completed || !slices.Equal(seen, []int{0, 1, 2, 3, 4}) {
			t.Errorf("second run: %s after pages %v", e, seen)
		}
	})
}

func TestPagesWithoutTickDoesNotYield(t *testing.T) {
	program := paged(70*time.Second, func(n int) int { return (n + 1) % 4 })
	if e := singletontest.Run(t, pagedJob, program, events.Tick{Source: events.KindManual}); e.Result.Outcome != singleton.Completed {
		t.Error(e)
	}
}

func TestPagesResumesRerunWhileLaterTickHasCursor(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		first := time.Now()
		w.Deliver(pagedJob, paged(0, func(int) int { return 0 }), singletontest.At(first))
		w.Deliver(pagedJob, storing("1"), singletontest.At(first.Add(time.Hour)))
		pages := 0
		program := paged(70*time.Second, func(n int) int { pages++; return (n + 1) % 4 })
		for _, want := range []singleton.Outcome{singleton.OutOfTime, singleton.Completed} {
			if e := w.Deliver(pagedJob, program, events.Tick{Time: first, Force: true}); e.Result.Outcome != want {
				t.Errorf("got %s, want %s", e, want)
			}
		}
		if pages != 4 {
			t.Errorf("read %d pages, want 4", pages)
		}
	})
}

func TestPagesAcceptsCursorWithEquivalentEncoding(t *testing.T) {
	type position struct {
		At    time.Time
		Seen  []string `json:",omitempty"`
		Raw   json.RawMessage
		Any   map[string]any
		After solotick.Key
	}
	program := paged(0, func(p *position) *position {
		if p != nil {
			return nil
		}
		return &position{time.Now().In(time.FixedZone("east", 3600)), []string{}, []byte("[1, 2]"), map[string]any{"id": "a", "none": nil}, nil}
	})
	if e := singletontest.Run(t, pagedJob, program, events.Tick{}); e.Result.Outcome != singleton.Completed {
		t.Errorf("got %s, want completed", e)
	}
}

// resumes runs a paged job twice. It checks that the second run receives want, the cursor that
// the first run saved, and that returning the last argument as the next cursor completes the
// tick.
func resumes[C any](t *testing.T, want, last C) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		var got C
		tick := singletontest.At(time.Now())
		w.Deliver(pagedJob, paged(4*time.Minute, func(C) C { return want }), tick)
		e := w.Deliver(pagedJob, paged(0, func(c C) C { got = c; return last }), tick)
		if e.Result.Outcome != singleton.Completed || !reflect.DeepEqual(got, want) {
			t.Errorf("%s with cursor %#v, want %#v", e, got, want)
		}
	})
}

// pagingKey is like guregu/dynamo's PagingKey.
type pagingKey map[string]types.AttributeValue

// decodingKey reads the JSON that encoding/json writes for a string attribute.
type decodingKey map[string]types.AttributeValue

func (k *decodingKey) UnmarshalJSON(data []byte) error {
	var stored struct{ ID types.AttributeValueMemberS }
	err := json.Unmarshal(data, &stored)
	*k = decodingKey{"id": &stored.ID}
	return err
}

// decodes checks the cursor that a page function receives for a stored text.
func decodes[C any](t *testing.T, stored string, want C) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		tick := singletontest.At(time.Now())
		w.Deliver(pagedJob, storing(stored), tick)

		var got, last C
		e := w.Deliver(pagedJob, paged(0, func(c C) C { got = c; return last }), tick)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s with cursor %#v, want %#v", e, got, want)
		}
	})
}

func TestPagesAcceptsNamedKeyMap(t *testing.T) {
	key := pagingKey{"id": &types.AttributeValueMemberS{Value: "a"}}
	resumes(t, key, nil)
	decodes(t, `{"id":{"S":"a"}}`, key)
}

func TestPagesKeepsEncodingOfKeyMapWithDecoder(t *testing.T) {
	key := decodingKey{"id": &types.AttributeValueMemberS{Value: "a"}}
	resumes(t, key, nil)
	decodes(t, `{"id":{"Value":"a"}}`, key)
}

func TestPagesCursorTypes(t *testing.T) {
	key := lockkit.Item{"id": &types.AttributeValueMemberB{Value: []byte{0, 255}}, "n": &types.AttributeValueMemberN{Value: "12345678901234567890123"}}
	type totals struct {
		After solotick.Key
		At    time.Time
		Sum   int64
	}
	resumes[map[string]types.AttributeValue](t, key, nil)
	resumes(t, solotick.Key(key), solotick.Key{})
	resumes(t, totals{key, time.Unix(5, 0).UTC(), 1<<63 - 1}, totals{})
	resumes(t, new("<token>"), nil)
	resumes(t, "größe", "")
}

func TestPagesRejectsCursorThatCannotResume(t *testing.T) {
	type hidden struct{ sum int }
	type embedsTime struct {
		time.Time // its MarshalJSON omits Sum
		Sum       int
	}
	type ignored struct {
		Page int
		Sum  int `json:"-"`
	}
	type rawKey struct {
		Key map[string]types.AttributeValue
	}
	for name, program := range map[string]singletontest.Program{
		"unexported field": paged(0, func([]hidden) []hidden { return []hidden{{sum: 1}} }),
		"not decodable":    paged(0, func(rawKey) rawKey { return rawKey{lockkit.Item{"id": &types.AttributeValueMemberS{}}} }),
		"not encodable":    paged(0, func(complex128) complex128 { return 1 }),
		"invalid UTF-8":    paged(0, func(string) string { return "id\x80" }),
		"rounded number":   paged(0, func(map[string]any) map[string]any { return map[string]any{"id": int64(1<<53 + 1)} }),
		"embedded encoder": paged(0, func(embedsTime) embedsTime { return embedsTime{time.Now(), 1} }),
		"ignored field":    paged(0, func([]ignored) []ignored { return []ignored{{1, 1}} }),
		"unchanged":        paged(0, func(int) int { return 1 }),
	} {
		singletontest.Test(t, func(w *singletontest.World) {
			e := w.Deliver(pagedJob, program, singletontest.At(time.Now()))
			_, stored := w.Lock(pagedJob.Name)[lockitem.AttrCursor]
			if !errors.Is(e.Err, singleton.ErrInvalidCursor) || stored != (name == "unchanged") {
				t.Errorf("%s: %s, cursor stored: %v", name, e, stored)
			}
		})
	}
}

// storing returns a program that stores a cursor and yields.
func storing(cursor string) singletontest.Program {
	return func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			return errors.Join(run.Checkpoint(ctx, cursor), run.Yield())
		}
	}
}

func TestPagesNamesResetCommand(t *testing.T) {
	type position struct{ Page int }
	for _, cursor := range []string{"page 3", `{"Offset":3}`, `{"Page":"3"}`, `{"Page":3}}`} {
		singletontest.Test(t, func(w *singletontest.World) {
			tick := singletontest.At(time.Now())
			w.Deliver(pagedJob, storing(cursor), tick)
			e := w.Deliver(pagedJob, paged(0, func(position) position { return position{} }), tick)
			if !errors.Is(e.Err, singleton.ErrInvalidCursor) || !strings.Contains(e.Err.Error(), "solotick progress 'paged job' --clear-cursor") {
				t.Errorf("cursor %s: %s", cursor, e)
			}
		})
	}
}

func TestPagesNamesPartitionToReset(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		spec := job.Spec{Name: "split", FinishWithin: time.Hour, Partitions: 3}
		tick := events.Tick{Time: time.Now(), Source: events.KindContinuation, Partitioned: true, Partition: 2}
		w.Deliver(spec, storing("text"), singletontest.At(tick.Time))
		w.Deliver(spec, storing("text"), tick)
		if e := w.Deliver(spec, paged(0, func(int) int { return 0 }), tick); !strings.Contains(e.String(), "progress split --clear-cursor --partition 2") {
			t.Error(e)
		}
	})
}

// A forced rerun has a separate cursor. With --clear-cursor, the operator would clear that of an
// unfinished scheduled tick, and repeat its pages.
func TestPagesNamesRestartForRerun(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		onePage, tick := paged(0, func(int) int { return 0 }), singletontest.At(time.Now())
		w.Deliver(pagedJob, onePage, tick)
		tick.Force, tick.Source = true, events.KindManual
		w.Deliver(pagedJob, storing("text"), tick)
		want := "solotick run 'paged job' --tick " + tick.Time.UTC().Format(time.RFC3339) + " --force --restart"
		if e := w.Deliver(pagedJob, onePage, tick); !strings.HasSuffix(e.String(), want) {
			t.Errorf("got %s, want suffix %q", e, want)
		}
	})
}

// If a job stored an invalid cursor before it had partitions, the cursor is on the job's own
// lock item. The suggested reset command must therefore name the job, not a partition.
func TestPagesNamesJobToResetInheritedCursor(t *testing.T) {
	onePage := paged(0, func(int) int { return 0 })
	singletontest.Test(t, func(w *singletontest.World) {
		tick := singletontest.At(time.Now())
		w.Deliver(job.Spec{Name: "split"}, storing("text"), tick)
		e := w.Finish(job.Spec{Name: "split", FinishWithin: time.Minute, Partitions: 3}, onePage, tick)[1]
		if want := "progress split --clear-cursor --reason ..."; !strings.HasSuffix(e.String(), want) {
			t.Errorf("got %s, want suffix %q", e, want)
		}
	}, singletontest.Final(onePage))
}

func roundTrip(key solotick.Key) (decoded solotick.Key, err error) {
	text, err := json.Marshal(key)
	if err == nil {
		err = json.Unmarshal(text, &decoded)
	}
	return decoded, err
}

func TestKeyRoundTrip(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		key := solotick.Key{
			rapid.StringN(2, 20, -1).Draw(t, "name"): &types.AttributeValueMemberS{Value: rapid.String().Draw(t, "S")},

			"b": &types.AttributeValueMemberB{Value: rapid.SliceOfN(rapid.Byte(), 1, 20).Draw(t, "B")},
		}
		if got, err := roundTrip(key); err != nil || !reflect.DeepEqual(got, key) {
			t.Fatal(got, err)
		}
	})
}

func FuzzKey(f *testing.F) {
	for _, seed := range []string{`{"id":{"S":"a"},"n":{"N":"1"}}`, `{"id":{"B":"AP8="}}`, `{"id":null}`, `null`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var key solotick.Key
		if json.Unmarshal(data, &key) != nil {
			return
		}
		if got, err := roundTrip(key); err != nil || !reflect.DeepEqual(got, key) {
			t.Fatal(got, err)
		}
	})
}
