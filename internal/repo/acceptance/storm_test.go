package acceptance

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

const stormSchedule = "cron(0/20 * * * ? *)"

func stormRow(created time.Time) string { return created.UTC().Format(time.RFC3339) }

// stormRows returns the rows of an interval that follow a key. A row is created every four minutes.
func stormRows(since, tick time.Time, after string) (rows []string) {
	const every = 4 * time.Minute
	if since.IsZero() {
		since = simulation.Night
	}
	for at := since.Truncate(every).Add(every); !at.After(tick); at = at.Add(every) {
		if row := stormRow(at); row > after {
			rows = append(rows, row)
		}
	}
	return rows
}

func stormKey(job, row string) lockkit.Item {
	return lockkit.Item{"pk": attribute.String(job), "sk": attribute.String(row)}
}

// increments returns writes that are not idempotent.
func increments(job string, rows []string) (writes []types.TransactWriteItem) {
	for _, row := range rows {
		writes = append(writes, types.TransactWriteItem{Update: &types.Update{
			TableName: new("data"), Key: stormKey(job, row),
			UpdateExpression: new("ADD n :one"), ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1)},
		}})
	}
	return writes
}

// A stormJob is one of the manual's kinds of handler, which its name begins with.
type stormJob struct {
	*storm
	name string
	done sync.Map // the status of a due row
}

func (j *stormJob) handle(ctx context.Context, run *singleton.Run) error {
	defer j.throttleBriefly()
	if err := j.disrupt(ctx, j.name, 0.06); err != nil {
		return err
	}
	since, _, err := run.Interval()
	if err != nil {
		return err
	}
	rows := func(after string) []string { return stormRows(since, run.Tick, after) }

	switch kind, _, _ := strings.Cut(j.name, "-"); kind {
	case "commit":
		j.work(ctx)
		return run.Commit(ctx, increments(j.name, rows(""))...)
	case "pages":
		return j.pages(ctx, run, rows)
	case "calendar":
		hours := period.Calendar{Unit: period.Hour, TimeZone: "UTC", First: simulation.Night.Format("2006-01-02T15")}
		return hours.Each(ctx, run, func(ctx context.Context, p period.Period) error { return j.send(ctx, j.name, stormRow(p.Start), p.Key) })
	default:
		return singleton.Items(ctx, run, j.itemLoop(kind, run.Tick, rows))
	}
}

func (j *stormJob) pages(ctx context.Context, run *singleton.Run, rows func(after string) []string) error {
	return singleton.Pages(ctx, run, func(ctx context.Context, after string) ([]types.TransactWriteItem, string, error) {
		if err := j.disrupt(ctx, j.name, 0.03); err != nil {
			return nil, "", err
		}
		j.work(ctx)

		owned := slices.DeleteFunc(rows(after), func(row string) bool { return !run.Owns(row) })
		if len(owned) <= 2 {
			return increments(j.name, owned), "", nil
		}
		return increments(j.name, owned[:2]), owned[1], nil
	})
}

func (j *stormJob) itemLoop(kind string, tick time.Time, rows func(after string) []string) singleton.Loop[string] {
	loop := singleton.Loop[string]{
		Key:    func(row string) string { return row },
		Handle: func(ctx context.Context, row, key string) error { return j.send(ctx, j.name, row, key) },
		Shared: true,
	}

	switch kind {
	case "tokens":
		loop.ListPage = func(_ context.Context, token string) ([]string, string, error) {
			if page := rows(token); len(page) > 3 {
				return page[:3], page[2], nil
			}
			return rows(token), "", nil
		}
	case "due":
		loop.List = func(_ context.Context, after string) ([]string, bool, error) {
			isDone := func(row string) bool { _, done := j.done.Load(row); return done }
			return slices.DeleteFunc(stormRows(simulation.Night, tick, after), isDone), false, nil
		}
		loop.Handle = func(ctx context.Context, row, _ string) error {
			err := j.send(ctx, j.name, row, row)
			if err == nil && j.work(ctx) {
				j.done.Store(row, true)
			}
			return err
		}
	default:
		loop.List = func(_ context.Context, after string) ([]string, bool, error) { return rows(after), false, nil }
	}
	return loop
}

// wantEachRowOnce counts the requests for one idempotency key as a single effect.
func (w *storm) wantEachRowOnce(job string) {
	for _, row := range stormRows(simulation.Night, simulation.Night.Add(5*time.Hour), "") {
		if job == "calendar" && !strings.HasSuffix(row, ":00:00Z") {
			continue
		}

		keys := w.keysOf(job, row)
		w.count("repeats", max(len(keys)-1, 0))
		writes, _ := attribute.Integer(w.DB.Item("data", stormKey(job, row))["n"])
		if effects := int(writes) + len(slices.Compact(slices.Sorted(slices.Values(keys)))); effects != 1 {
			w.Errorf("%s applied row %s %d times", job, row, effects)
		}
	}
}

func TestStormOnStackNeedsNoRepair(t *testing.T) {
	const long = 6 * time.Hour
	specs := []job.Spec{
		{Name: "commit"},
		{Name: "pages"},
		{Name: "items"},
		{Name: "tokens"},
		{Name: "due"},
		{Name: "calendar"},
		{Name: "items-long", FinishWithin: long},
		{Name: "pages-parts", FinishWithin: long, Partitions: 2},
		{Name: "items-parts", FinishWithin: long, Partitions: 2},
		{Name: "commit-after", FinishWithin: long, After: "items-long"},
	}

	inStorms(t, simulation.Options{CLI: stackCLI, Stack: true}, func(w *storm) {
		w.Must(dynamotest.CreateTable(w.Context(), w.DB.Client(), "data", "pk", "sk"))
		for _, spec := range specs {
			if spec.After == "" {
				spec.Schedule = stormSchedule
			}
			f := w.DeployJob(manifest.Job{Spec: spec})
			w.Edit(func() { f.Work = (&stormJob{storm: w, name: spec.Name}).handle })
		}

		w.blow()

		w.Want(0, "status --check")
		if open := w.OpenIncidents(); len(open) > 0 {
			w.Errorf("incidents are still open: %+v", open)
		}
		for _, e := range w.Alerts() {
			if !slices.Contains([]string{"failing", "overdue", "recovered"}, e.State) {
				w.Errorf("an alert blames a correct handler: %+v", e)
			}
		}
		for _, spec := range specs {
			w.wantEachRowOnce(spec.Name)
		}
	})
}

func TestStormOnPlainFunctionsListsEachLostTick(t *testing.T) {
	inStorms(t, simulation.Options{CLI: simulatedCLI}, func(w *storm) {
		functions := []*simulation.Function{
			{Name: "rule"}, {Name: "schedule", Scheduler: true}, {Name: "alias", Alias: "live"}, {Name: "wrap", Runtime: simulation.GoWrap},
		}
		for _, f := range functions {
			f.Schedule = stormSchedule
			f.Work = func(ctx context.Context, run *singleton.Run) error {
				defer w.throttleBriefly()
				if err := w.disrupt(ctx, f.Name, 0.1); err != nil {
					return err
				}
				return w.send(ctx, f.Name, stormRow(run.Tick.Truncate(time.Minute)), "")
			}
			w.Deploy(f)
		}

		w.blow()

		for _, f := range functions {
			why := w.Shell("why " + f.Name).String()
			for _, due := range w.Dues(f) {
				calls := len(w.keysOf(f.Name, stormRow(due.At)))
				w.count("repeats", max(calls-1, 0))
				if advisesRerun(why, due.At) {
					w.count("advised_reruns", 1)
				} else if calls == 0 {
					w.Errorf("%s lost tick %s, which has no command:\n%s", f.Name, stormRow(due.At), why)
				}
			}
		}
	})
}

// advisesRerun reports whether a text has a command with --tick, or with --from and --to, that includes a due time.
func advisesRerun(text string, due time.Time) bool {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		value := func(flags ...string) time.Time {
			i := slices.IndexFunc(words, func(word string) bool { return slices.Contains(flags, word) })
			if i < 0 || i+1 == len(words) {
				return time.Time{}
			}
			at, _ := time.Parse(time.RFC3339, words[i+1]) // zero for other values
			return at.Truncate(time.Minute)
		}

		if slices.Contains(words, "run") && !due.Before(value("--tick", "--from")) && !due.After(value("--tick", "--to")) {
			return true
		}
	}
	return false
}
