package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/function/trigger"
)

const (
	// maxOneTime limits the requests that one target's one-time schedules can waste in a search, to
	// 20 seconds' worth. ListSchedules omits the expression, so each schedule takes a request.
	maxOneTime = 500
	// oldestSchedules is how many of a target's schedules every search reads first. A recurring
	// schedule is usually deployed before its target gets one-time ones.
	oldestSchedules = 20
)

// Cache remembers schedules, so that a repeated search reads only the schedules that have changed.
// It only saves requests: [Continue] also covers an account with an empty Cache for each search.
// The zero value is empty. Searches that share a Cache must not overlap.
type Cache struct {
	mu        sync.Mutex
	schedules map[string]cachedSchedule // by ARN
}

type cachedSchedule struct {
	modified  time.Time
	state     types.ScheduleState
	recurring *scheduler.GetScheduleOutput // nil for a one-time schedule
}

// keepUnchanged keeps only the cached schedules that are listed with the same modification date and
// state. The search reads all others again.
func (c *Cache) keepUnchanged(listed []types.ScheduleSummary) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := map[string]cachedSchedule{}
	for _, s := range listed {
		old, ok := c.schedules[aws.ToString(s.Arn)]
		sameDate := s.LastModificationDate != nil && old.modified.Equal(*s.LastModificationDate)
		if ok && sameDate && old.state == s.State {
			kept[aws.ToString(s.Arn)] = old
		}
	}
	c.schedules = kept
}

func (c *Cache) get(arn string) (cachedSchedule, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.schedules[arn]
	return s, ok
}

func (c *Cache) put(arn string, s cachedSchedule) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.schedules[arn] = s
}

// targetOf returns the ARN of a schedule's target, or "".
func targetOf(s types.ScheduleSummary) string {
	return aws.ToString(cmp.Or(s.Target, &types.TargetSummary{}).Arn)
}

// listSchedules lists the schedules of all groups. If the search runs out of time, it returns the pages
// that it has read and a nil error. [finder.mayLackTriggers] then reports that the list is partial.
func (f *finder) listSchedules(ctx context.Context) (all []types.ScheduleSummary, _ error) {
	for pages := scheduler.NewListSchedulesPaginator(f.scheduler, &scheduler.ListSchedulesInput{MaxResults: aws.Int32(pageSize)}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return all, f.listingError(ctx, listSchedules, err)
		}
		all = append(all, page.Schedules...)
	}
	return all, nil
}

// readSchedules returns the recurring schedules of one target, and whether it read them all. It takes
// unchanged schedules from the cache, and reads the [oldestSchedules] before the others. The list
// argument names the position from which the others are read; see [readInRotation].
//
// It stops after a failed request. Unless the query has Names, it also stops after [maxOneTime]
// one-time schedules.
func (f *finder) readSchedules(ctx context.Context, list string, all []types.ScheduleSummary) (triggers []Trigger, complete bool) {
	uncached := map[string]types.ScheduleSummary{} // the keys sort by age
	for _, summary := range all {
		cached, isCached := f.Cache.get(aws.ToString(summary.Arn))
		if !isCached {
			key := fmt.Sprintf("%020d %s", aws.ToTime(summary.CreationDate).UnixMilli(), aws.ToString(summary.Arn))
			uncached[key] = summary
		} else if cached.recurring != nil { // a cached one-time schedule is ignored
			triggers = append(triggers, scheduleTrigger(cached.recurring))
		}
	}

	oneTimeCount := 0 // also counts deleted schedules
	failed := false
	stop := func() bool {
		tooManyOneTime := len(f.Names) == 0 && oneTimeCount >= maxOneTime
		return failed || tooManyOneTime
	}

	read := func(summary types.ScheduleSummary) {
		t, recurring, err := f.readSchedule(ctx, summary)
		f.recordFailure(ctx, err)

		f.mu.Lock()
		defer f.mu.Unlock()
		switch {
		case err != nil:
			failed = true
		case recurring:
			triggers = append(triggers, t)
		default:
			oneTimeCount++
		}
	}

	// Move the oldest schedules out of uncached, so that every search reads them first.
	oldest := removeOldest(uncached)
	unreadOldest := readInRotation(ctx, f, "", oldest, stop, read)
	unreadOthers := readInRotation(ctx, f, list, uncached, stop, read)

	allRead := len(unreadOldest)+len(unreadOthers) == 0
	return triggers, allRead && !failed
}

// removeOldest deletes the first [oldestSchedules] keys from a map whose keys sort by age, and returns those
// schedules under the same keys.
func removeOldest(schedules map[string]types.ScheduleSummary) map[string]types.ScheduleSummary {
	oldest := map[string]types.ScheduleSummary{}
	byAge := slices.Sorted(maps.Keys(schedules))
	for _, key := range byAge[:min(len(byAge), oldestSchedules)] {
		oldest[key] = schedules[key]
		delete(schedules, key)
	}
	return oldest
}

// readSchedule reads and caches a schedule. It reports false for a schedule that is deleted or fires
// only once. A schedule that cannot be decrypted counts as recurring, and its trigger is marked as
// encrypted.
func (f *finder) readSchedule(ctx context.Context, s types.ScheduleSummary) (_ Trigger, recurring bool, _ error) {
	out, err := f.scheduler.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: s.Name, GroupName: s.GroupName})
	if _, deleted := errors.AsType[*types.ResourceNotFoundException](err); deleted {
		return Trigger{}, false, nil
	}
	if isKeyError(err) { // one inaccessible KMS key must not fail discovery for the whole account
		disabled := s.State == types.ScheduleStateDisabled
		return Trigger{Source: trigger.Source{ARN: aws.ToString(s.Arn)}, Disabled: disabled, target: targetOf(s), encrypted: true}, true, nil
	}
	if err != nil {
		return Trigger{}, false, &RequestError{Action: "scheduler:GetSchedule", Err: err}
	}
	cached := cachedSchedule{modified: aws.ToTime(out.LastModificationDate), state: out.State}
	oneTime := strings.HasPrefix(aws.ToString(out.ScheduleExpression), "at(")
	if out.Target == nil || oneTime {
		f.Cache.put(aws.ToString(s.Arn), cached) // so that later searches skip it
		return Trigger{}, false, nil
	}
	out.ResultMetadata = middleware.Metadata{} // do not retain the HTTP response
	cached.recurring = out
	f.Cache.put(aws.ToString(s.Arn), cached)
	return scheduleTrigger(out), true, nil
}

// scheduleTrigger converts a recurring schedule. Outside its start and end dates, the trigger is disabled.
func scheduleTrigger(s *scheduler.GetScheduleOutput) Trigger {
	t := Trigger{
		Source:       trigger.Source{ARN: aws.ToString(s.Arn), Input: aws.ToString(s.Target.Input)},
		Schedule:     aws.ToString(s.ScheduleExpression),
		TimeZone:     aws.ToString(s.ScheduleExpressionTimezone),
		OutsideDates: OutsideDates(s, time.Now()),
		Ends:         aws.ToTime(s.EndDate),
		target:       aws.ToString(s.Target.Arn),
	}
	t.Disabled = t.OutsideDates || s.State == types.ScheduleStateDisabled
	if w := s.FlexibleTimeWindow; w != nil {
		t.Window = time.Duration(aws.ToInt32(w.MaximumWindowInMinutes)) * time.Minute
	}
	return t
}

// OutsideDates reports whether a schedule is enabled, but before its start date or after its end date.
func OutsideDates(s *scheduler.GetScheduleOutput, now time.Time) bool {
	ended := s.EndDate != nil && s.EndDate.Before(now)
	notStarted := aws.ToTime(s.StartDate).After(now)
	return s.State != types.ScheduleStateDisabled && (ended || notStarted)
}

// isKeyError reports whether a request failed because KMS denied access to a key. It checks
// the error message, because the error code does not identify KMS.
func isKeyError(err error) bool {
	api, responded := errors.AsType[smithy.APIError](err)
	if !responded {
		return false
	}
	mentionsKMS := strings.Contains(api.ErrorMessage(), "kms:") || strings.Contains(api.ErrorMessage(), "KMS")
	return awserr.HasCode(err, "AccessDeniedException", "ValidationException") && mentionsKMS
}
