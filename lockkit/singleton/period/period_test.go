package period_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// sharedCase is a row of testdata/cases.json. The Python and Node.js clients pass the same rows.
type sharedCase struct {
	period.Calendar
	Name        string
	Since, Tick time.Time

	Periods [][3]string // key, start and end
	Count   int         // replaces a long list of periods
	Error   string
}

func sharedCases(tb testing.TB) (cases []sharedCase) {
	tb.Helper()
	text, err := os.ReadFile("testdata/cases.json")
	if err != nil {
		tb.Fatal(err)
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		tb.Fatal(err)
	}
	return cases
}

func TestEndedPassesSharedCases(t *testing.T) {
	for _, c := range sharedCases(t) {
		t.Run(c.Name, func(t *testing.T) {
			periods, err := c.Ended(singleton.NewRun(c.Since, c.Tick))
			var got [][3]string
			for _, p := range periods {
				got = append(got, [3]string{p.Key, p.Start.Format(time.RFC3339Nano), p.End.Format(time.RFC3339Nano)})
			}

			switch {
			case c.Error != "":
				if err == nil || !strings.Contains(err.Error(), c.Error) {
					t.Errorf("got the error %v, want one with %s", err, c.Error)
				}
			case err != nil:
				t.Error(err)
			case c.Count > 0:
				if len(got) != c.Count {
					t.Errorf("got %d periods, want %d", len(got), c.Count)
				}
			case !slices.Equal(got, c.Periods):
				t.Errorf("got %v, want %v", got, c.Periods)
			}
		})
	}
}

var (
	days = period.Calendar{Unit: period.Day, TimeZone: "Europe/Berlin", First: "2026-06-01"}
	// thirdNight is the tick after the first three days.
	thirdNight = singletontest.At(time.Date(2026, 6, 4, 2, 0, 0, 0, time.UTC))
)

func eachDay(handle func(key string) error) singletontest.Program {
	return func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			return days.Each(ctx, run, func(_ context.Context, day period.Period) error { return handle(day.Key) })
		}
	}
}

func TestEachResumesAtUnfinishedPeriod(t *testing.T) {
	for name, interruption := range map[string]error{"error": errors.New("status 503"), "RetryAfter": singleton.RetryAfter(time.Hour)} {
		t.Run(name, func(t *testing.T) {
			var calls []string
			program := eachDay(func(key string) error {
				calls = append(calls, key)
				if len(calls) == 2 {
					return interruption
				}
				return nil
			})

			got := singletontest.Run(t, job.Spec{Name: "report", FinishWithin: 6 * time.Hour}, program, thirdNight)
			if got.Result.Outcome != singleton.Completed {
				t.Fatal(got)
			}
			if want := []string{"2026-06-01", "2026-06-02", "2026-06-02", "2026-06-03"}; !slices.Equal(calls, want) {
				t.Errorf("handled %v, want %v", calls, want)
			}
		})
	}
}

// Commit completes the tick, so no run would get the later periods.
func TestEachRejectsCommitBeforeLastPeriod(t *testing.T) {
	for name, result := range map[string]func(error) error{
		"returned": func(err error) error { return err },
		"ignored":  func(error) error { return nil },
		"skipped":  singleton.Skip,
	} {
		t.Run(name, func(t *testing.T) {
			var calls []string
			program := func(*singletontest.Process) singleton.Work {
				return func(ctx context.Context, run *singleton.Run) error {
					return days.Each(ctx, run, func(ctx context.Context, day period.Period) error {
						calls = append(calls, day.Key)
						if len(calls) > 1 { // the handler has been corrected
							return nil
						}
						return result(run.Commit(ctx))
					})
				}
			}

			got := singletontest.Run(t, job.Spec{Name: "report", FinishWithin: 6 * time.Hour}, program, thirdNight)
			if got.Result.Outcome != singleton.Completed {
				t.Error(got)
			}
			if want := []string{"2026-06-01", "2026-06-01", "2026-06-02", "2026-06-03"}; !slices.Equal(calls, want) {
				t.Errorf("handled %v, want %v", calls, want)
			}
		})
	}
}

func TestEachAllowsCommitAfterLoopOrInLastPeriod(t *testing.T) {
	errEnough := errors.New("enough")
	for name, c := range map[string]struct {
		endAt, commitAt string
		calls           int
	}{
		"after the loop":     {calls: 3},
		"after an early end": {endAt: "2026-06-01", calls: 1},
		"in the last period": {commitAt: "2026-06-03", calls: 3},
	} {
		t.Run(name, func(t *testing.T) {
			calls := 0
			program := func(*singletontest.Process) singleton.Work {
				return func(ctx context.Context, run *singleton.Run) error {
					err := days.Each(ctx, run, func(ctx context.Context, day period.Period) error {
						calls++
						switch day.Key {
						case c.endAt:
							return errEnough
						case c.commitAt:
							return run.Commit(ctx)
						default:
							return nil
						}
					})
					if err != nil && !errors.Is(err, errEnough) {
						return err
					}
					return run.Commit(ctx)
				}
			}

			got := singletontest.Run(t, job.Spec{Name: "report"}, program, thirdNight)
			if got.Result.Outcome != singleton.Completed {
				t.Error(got)
			}
			if calls != c.calls {
				t.Errorf("handled %d periods, want %d", calls, c.calls)
			}
		})
	}
}

func TestEachRejectsSeveralPartitions(t *testing.T) {
	program := eachDay(func(key string) error {
		t.Errorf("handled %s", key)
		return nil
	})

	got := singletontest.Run(t, job.Spec{Name: "report", FinishWithin: 10 * time.Minute, Partitions: 4}, program, thirdNight)
	if got.Err == nil || !strings.Contains(got.Err.Error(), "use Ended") {
		t.Errorf("got %s, want an error that advises Ended", got)
	}
}

func TestEachWorksInFinalHandlerOfSeveralPartitions(t *testing.T) {
	main := func(*singletontest.Process) singleton.Work {
		return func(context.Context, *singleton.Run) error { return nil }
	}
	var calls []string
	final := eachDay(func(key string) error {
		calls = append(calls, key)
		if len(calls) == 2 {
			return errors.New("status 503")
		}
		return nil
	})

	singletontest.Run(t, job.Spec{Name: "report", FinishWithin: 6 * time.Hour, Partitions: 4}, main, thirdNight, singletontest.Final(final))
	if want := []string{"2026-06-01", "2026-06-02", "2026-06-02", "2026-06-03"}; !slices.Equal(calls, want) {
		t.Errorf("handled %v, want %v", calls, want)
	}
}

func TestEachReportsInvalidCalendarIfHandlerDropsError(t *testing.T) {
	program := func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			_ = period.Calendar{Unit: period.Day, TimeZone: "UTC", First: "June 1"}.Each(ctx, run, nil)
			return nil
		}
	}

	got := singletontest.Run(t, job.Spec{Name: "report"}, program, thirdNight)
	if !strings.Contains(got.Result.Error, `"June 1"`) {
		t.Errorf("got %s, want an error about the first day", got)
	}
}
