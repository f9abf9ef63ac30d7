package observer

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/repo/stored"
)

// titleRecorder is a publisher that keeps the title and the time of each message.
type titleRecorder struct {
	titles []string
	times  []time.Time
}

func (r *titleRecorder) Publish(_ context.Context, batch []alert.Record) error {
	title, _ := alert.Topic{}.Describe(batch, shell.Printable)
	r.titles = append(r.titles, title)
	r.times = append(r.times, time.Now())
	return nil
}

// reportFailing reports a full check that has found the first jobs failing. It returns the messages, and how many
// of them were sent in the check's first turn, which precedes its alert events.
func reportFailing(t *testing.T, store alert.Store, jobs int) (_ *titleRecorder, urgent int) {
	t.Helper()
	known, err := store.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	c := &check{full: true, began: time.Now(), known: known}
	for i := range jobs {
		p := polledJob{job: catalog.FromTable(fmt.Sprint("job", i)), at: c.began}
		p.Full = true
		p.Failure = "disk full"
		c.polled = append(c.polled, p)
	}

	sent := &titleRecorder{}
	m := Messages{Store: store, Publisher: sent}
	o := &Observer{Config: Config{Logger: slog.New(slog.DiscardHandler)}}
	if _, err := m.report(t.Context(), o, c); err != nil {
		t.Fatal(err)
	}
	urgent = len(sent.titles)

	if err := m.finish(t.Context(), o, c); err != nil {
		t.Fatal(err)
	}
	return sent, urgent
}

func TestRemindersFollowPagesWithinMessageLimits(t *testing.T) {
	t.Parallel()
	failing := func(from, to int, words string) (titles []string) {
		for i := from; i < to; i++ {
			titles = append(titles, fmt.Sprint("job", i, " ", words))
		}
		return titles
	}

	for name, c := range map[string]struct {
		reminded, paged  int // the numbers of jobs
		pages, reminders []string
	}{
		"separate messages": {5, 5, failing(5, 10, "is failing"), failing(0, 5, "is still failing")},
		"two summaries":     {6, 7, []string{"7 jobs changed: 7 failing"}, []string{"reminder for 6 jobs: 6 still failing"}},
		"1,000 jobs":        {1000, 1, []string{"job1000 is failing"}, []string{"reminder for 1000 jobs: 1000 still failing"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				table := ownitems.Table{Client: stored.NewTable(t).Client, Name: stored.TableName, PartitionKey: "pk", SortKey: "sk"}
				store := alert.Store{Table: table, Scope: "observer"}
				reportFailing(t, store, c.reminded)

				time.Sleep(25 * time.Hour)
				sent, urgent := reportFailing(t, store, c.reminded+c.paged)
				if want := slices.Concat(c.pages, c.reminders); !slices.Equal(sent.titles, want) {
					t.Fatalf("got the messages %q, want %q", sent.titles, want)
				}
				if urgent != len(c.pages) {
					t.Errorf("the first turn sent %q, want only the pages", sent.titles[:urgent])
				}
				if gap := sent.times[len(c.pages)].Sub(sent.times[0]); gap < alert.Cooldown {
					t.Errorf("the reminders followed the pages after %s, want at least %s", gap, alert.Cooldown)
				}

				time.Sleep(10 * time.Minute)
				if sent, _ := reportFailing(t, store, c.reminded+c.paged); len(sent.titles) > 0 {
					t.Errorf("the next check sent %q", sent.titles)
				}
			})
		})
	}
}

// A reminder has no event to queue, so a throttled write of its incident must not repeat it at every check.
func TestReminderIsNotRepeatedForItsIncident(t *testing.T) {
	o := alert.Observation{Full: true}
	o.Failure = "disk full"
	before := alert.Record{State: alert.Failing, Cause: 1, RemindAt: 1}
	after := before.Next(o, time.Now()).WithReminder(o, false, time.Now())
	if !after.NeedsAlert(before) {
		t.Fatal("no reminder is due")
	}

	if mustRepeat(alert.Update{Before: before, After: after, Alerts: true}, &types.ProvisionedThroughputExceededException{}) {
		t.Error("the reminder is repeated")
	}
}
