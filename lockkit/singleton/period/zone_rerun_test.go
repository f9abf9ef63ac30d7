package period_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// rerun forces the tick of an hour, with an interval of the given number of hours.
func (j *zoneJob) rerun(at, hours int, work singleton.Work) {
	j.T.Helper()
	j.must(j.deliver(events.Tick{Time: hour(at), Since: hour(at - hours), Force: true}, work))
}

// retrySkipped retries the skipped periods of the tick of an hour.
func (j *zoneJob) retrySkipped(at int, work singleton.Work) {
	j.T.Helper()
	const id = itemloop.RetryPrefix + "1"
	controls := control.New(j.Process().Locks())
	seen, err := controls.Look(j.T.Context(), j.name)
	j.must(err)
	j.must(controls.SelectSkipped(j.T.Context(), seen, id, seen.Skipped))
	j.must(j.deliver(events.Tick{Time: hour(at), Force: true, Rerun: id}, work))
}

func TestRerunOfDoneDayDoesNotHideNewZone(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		r := reportIn(newYork)
		j.nights(2, 5, r.each)
		j.rerun(night(4), 24, reportIn(auckland).each)

		r.TimeZone = auckland
		j.followError(6, r)
	})
}

// In Auckland, March 4 ended at 11:00 UTC, in the interval of the tick before the last.
func TestRerunAfterNewZoneGivesEachDayOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first string
		tick  int
	}{
		"tick without the day": {"2030-03-04", night(5)},
		"tick with the day":    {"2030-03-04", night(4) + 12},
		"unchanged first day":  {"2030-03-01", night(4) + 12},
	} {
		t.Run(name, func(t *testing.T) {
			withZoneJob(t, func(j *zoneJob) {
				r := reportIn(newYork)
				j.nights(2, 4, r.each)
				j.must(j.deliver(events.Tick{Time: hour(night(4) + 12)}, r.each))
				j.nights(5, 5, r.each)

				r.TimeZone = auckland
				r.First = c.first
				j.rerun(c.tick, 12, r.each)
				j.nights(6, 7, r.each)

				j.wantEachDayOnce(r, 6)
			})
		})
	}
}

// The skipped day ended before the interval of its tick.
func TestSkippedFirstDayOfNewZoneCanBeRetried(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		r := reportIn(newYork)
		j.nights(2, 5, r.each)
		r.changeZone(auckland)
		j.nights(6, 6, func(ctx context.Context, run *singleton.Run) error {
			return r.Each(ctx, run, func(context.Context, period.Period) error { return singleton.Skip(errors.New("no rates")) })
		})

		j.retrySkipped(night(6), r.each)
		j.nights(7, 7, r.each)

		j.wantEachDayOnce(r, 6)
	})
}

// splitJob is a long job whose handlers can each have a calendar.
type splitJob struct {
	*zoneJob
	partitions  int
	main, final *report
	finalErr    error // returned before the final handler's calendar
}

func (j *splitJob) run(t *testing.T, test func()) {
	t.Helper()
	final := func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			if j.final == nil || j.finalErr != nil {
				return j.finalErr
			}
			return j.final.each(ctx, run)
		}
	}

	singletontest.Test(t, func(w *singletontest.World) {
		j.zoneJob = &zoneJob{w, "report"}
		test()
	}, singletontest.Final(final))
}

func (j *splitJob) spec() job.Spec {
	return job.Spec{Name: j.name, ExpectedInterval: 24 * time.Hour, FinishWithin: time.Hour, Partitions: j.partitions}
}

func (j *splitJob) program(*singletontest.Process) singleton.Work {
	if j.main == nil {
		return func(context.Context, *singleton.Run) error { return nil }
	}
	return j.main.each
}

func (j *splitJob) finishNights(first, last int) {
	j.T.Helper()
	for day := first; day <= last; day++ {
		for _, ended := range j.Finish(j.spec(), j.program, events.Tick{Time: hour(night(day))}) {
			j.must(ended.Err)
		}
	}
}

func (j *splitJob) rerunNight(day int) error {
	return j.Deliver(j.spec(), j.program, events.Tick{Time: hour(night(day)), Force: true}).Err
}

// changeZone also sets First to the first day that is not done.
func (r *report) changeZone(zone string) {
	r.TimeZone = zone
	r.First = firstStart.AddDate(0, 0, len(r.keys)).Format(time.DateOnly)
}

func TestNewZoneWithPartitionsGivesEachDayOnce(t *testing.T) {
	t.Parallel()
	for _, change := range []struct {
		from, to string
		reruns   bool
	}{{newYork, auckland, false}, {newYork, auckland, true}, {auckland, newYork, false}} {
		for name, c := range map[string]struct {
			partitions  int
			main, final string // "changed", a zone that stays, or no calendar
		}{
			"main":                   {1, "changed", ""},
			"main before a final":    {1, "changed", tokyo},
			"main joins the final":   {1, "changed", change.to},
			"final after a main":     {1, tokyo, "changed"},
			"both":                   {1, "changed", "changed"},
			"final after partitions": {3, "", "changed"},
		} {
			t.Run(fmt.Sprint(name, change), func(t *testing.T) {
				var changed, kept []*report
				calendar := func(zone string) (r *report) {
					if zone == "changed" {
						r = reportIn(change.from)
						changed = append(changed, r)
					} else if zone != "" {
						r = reportIn(zone)
						kept = append(kept, r)
					}
					return r
				}

				j := &splitJob{partitions: c.partitions, main: calendar(c.main), final: calendar(c.final)}
				j.run(t, func() {
					j.finishNights(2, 5)
					for _, r := range changed {
						r.changeZone(change.to)
					}
					if change.reruns {
						j.must(j.rerunNight(5))
						for _, r := range kept {
							r.keys = r.keys[:len(r.keys)-1] // the rerun repeats the day of an unchanged calendar
						}
					}
					j.finishNights(6, 8)

					for _, r := range append(changed, kept...) {
						j.wantEachDayOnce(r, 6)
					}
				})
			})
		}
	}
}

func TestRerunThatResumesInFinalHandlerKeepsNewZone(t *testing.T) {
	j := &splitJob{partitions: 1, main: reportIn(newYork)}
	j.run(t, func() {
		j.finishNights(2, 5)

		j.main.changeZone(auckland)
		j.finalErr = context.DeadlineExceeded
		if j.rerunNight(5) == nil {
			j.T.Fatal("the rerun succeeded, want the final handler's error")
		}
		j.finalErr = nil
		j.must(j.rerunNight(5))
		j.finishNights(6, 7)

		j.wantEachDayOnce(j.main, 6)
	})
}

func TestRenamedJobKeepsZoneOfItsPartition(t *testing.T) {
	j := &splitJob{partitions: 1, main: reportIn(newYork)}
	j.run(t, func() {
		j.finishNights(2, 5)

		j.rename("sales")
		j.main.changeZone(auckland)
		j.finishNights(6, 7)

		j.wantEachDayOnce(j.main, 6)
	})
}
