package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/attribute"
)

const watchedSort = "watched" // after every time

// The attributes of the item that says since when a job is watched.
const (
	attrSince   = "since"   // N, Unix ms
	attrRhythm  = "rhythm"  // S
	attrChanged = "changed" // N, Unix ms
	attrRests   = "rests"   // BOOL
)

// Watched is what whoever looks after a job notes of it, to know which ticks to expect. It
// is kept for ever.
type Watched struct {
	Rhythm  string    // when the job is due, in words that change with that
	Changed time.Time // when the rhythm was seen first
	Since   time.Time // ticks that were due before do not count: the job had another rhythm, or was paused
	Rests   bool      // it was paused when somebody looked last
}

// Watched returns what is noted of a job; the zero value if that is nothing.
func (s *Store) Watched(ctx context.Context, job string) (Watched, error) {
	out, err := s.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String(s.table), Key: s.key(job, watchedSort)})
	if err != nil {
		return Watched{}, fmt.Errorf("history: read in table %q since when job %q is watched: %w", s.table, job, err)
	}
	w := Watched{Since: timeOf(out.Item[attrSince]), Changed: timeOf(out.Item[attrChanged])}
	w.Rhythm, _ = attribute.Text(out.Item[attrRhythm])
	if v, is := out.Item[attrRests].(*types.AttributeValueMemberBOOL); is {
		w.Rests = v.Value
	}
	return w, nil
}

// timeOf reads Unix milliseconds; anything else is the zero time, as if it were not there.
func timeOf(v types.AttributeValue) time.Time {
	ms, err := attribute.Integer(v)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// Watch notes something else of a job.
func (s *Store) Watch(ctx context.Context, job string, w Watched) error {
	item := s.watched(job, w.Since)
	item[attrChanged] = attribute.Number(w.Changed.UnixMilli())
	item[attrRhythm] = attribute.String(w.Rhythm)
	item[attrRests] = &types.AttributeValueMemberBOOL{Value: w.Rests}
	return s.putWatched(ctx, job, item)
}

func (s *Store) watched(job string, since time.Time) map[string]types.AttributeValue {
	item := s.key(job, watchedSort)
	item[attrKind] = attribute.String(watchedSort)
	item[attrSince] = attribute.Number(since.UnixMilli())
	return item
}

func (s *Store) putWatched(ctx context.Context, job string, item map[string]types.AttributeValue) error {
	if _, err := s.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: aws.String(s.table), Item: item}); err != nil {
		return fmt.Errorf("history: note in table %q since when job %q is watched: %w", s.table, job, err)
	}
	return nil
}

// WatchAnew makes now the time since when a job has been looked after: one that has
// been paused is not late because it did not run meanwhile.
// [Store.Watch] also notes what has changed.
func (s *Store) WatchAnew(ctx context.Context, job string) error {
	return s.putWatched(ctx, job, s.watched(job, time.Now()))
}

// WatchedSince returns since when a job has been looked after, which is now when
// nobody has asked before. A job that was deployed yesterday is not late because
// it has never run. The time is kept for ever, in an item of its own.
func (s *Store) WatchedSince(ctx context.Context, job string) (time.Time, error) {
	now := time.Now().Truncate(time.Millisecond)
	_, err := s.client.PutItem(ctx, &dynamodb.PutItemInput{
		TableName: aws.String(s.table), Item: s.watched(job, now),
		ConditionExpression:      aws.String("attribute_not_exists(#pk)"),
		ExpressionAttributeNames: map[string]string{"#pk": s.partition},
		// The refusal brings the item along, so that no permission to read is needed.
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	})
	if err == nil {
		return now, nil
	}
	refused, there := errors.AsType[*types.ConditionalCheckFailedException](err)
	if !there {
		return time.Time{}, fmt.Errorf("history: note in table %q that job %q is watched: %w", s.table, job, err)
	}
	since := refused.Item[attrSince]
	ms, err := attribute.Integer(since)
	if err != nil {
		return time.Time{}, fmt.Errorf("history: attribute %s of item RUN#%s %s of table %q is %s, expected Unix milliseconds: delete the item", attrSince, job, watchedSort, s.table, attribute.Describe(since))
	}
	return time.UnixMilli(ms), nil
}

// Delivered returns the newest tick after a time that a schedule has delivered, whatever
// became of it; zero if there is none among the newest hundred entries. What somebody ran
// by hand tells nothing of when a job is due.
func (s *Store) Delivered(ctx context.Context, job string, after time.Time) (newest time.Time, err error) {
	for _, limit := range []int{10, 100} { // the newest few tell, as a rule
		entries, err := s.List(ctx, job, Query{From: after, Limit: limit})
		if err != nil {
			return time.Time{}, err
		}
		for _, e := range entries {
			var source events.Kind
			switch d := e.Detail.(type) {
			case events.RunStarted:
				source = d.TickSource
			case events.RunEnded:
				source = d.TickSource
			}
			if tick := e.Detail.About().Tick; source == events.KindSchedule && tick.After(newest) {
				newest = tick
			}
		}
		if !newest.IsZero() || len(entries) < limit {
			break
		}
	}
	return newest, nil
}
