// Package board keeps the current state of the playground: its jobs with their locks, the
// newest runs, and a log of what happened. It is updated with what was observed: events of
// the local Lambda with the functions' log lines, requests to DynamoDB, and the locks' items.
// So nothing is shown that did not happen. The page shows it, and tests wait on it.
//
// A viewer asks for what has changed since a revision: a slow one misses no end of a run, and
// gets no more than there is to see. The size of the board does not grow with time.
package board

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/dev/project"
)

// What is kept at most. The page shows less.
const (
	maxRuns       = 300
	minRunsPerJob = 20 // are kept, however many the others have
	maxLines      = 200
	maxMarks      = 100 // of a run
	goneFor       = 2 * time.Minute
)

// Board is safe for concurrent use.
type Board struct {
	// Name is what the repository is called. It does not change once somebody looks.
	Name string

	mu        sync.Mutex
	changed   chan struct{} // closed at the next change
	ended     chan struct{}
	view      View // without the lists of jobs, environments, runs and lines, which are:
	jobs      []*Job
	processes []*process
	runs      []*Run // in the order of their beginning
	runID     int64
	lines     []Line
	lineID    int64
}

// process is a process of a function.
type process struct {
	Environment
	logStream string
	caller    string // its name at the endpoint
	run       *Run   // in progress; nil: none
	written   string // its last transaction that was applied
}

// New returns the board of these jobs, whose schedules are played at a speed.
func New(jobs []project.Function, speed float64) *Board {
	b := &Board{view: View{Speed: speed}, changed: make(chan struct{}), ended: make(chan struct{})}
	b.SetJobs(jobs)
	return b
}

// ErrEnded says that the board does not change any more.
var ErrEnded = errors.New("the playground has ended")

// End makes everybody who waits return with ErrEnded. Call it once.
func (b *Board) End() { close(b.ended) }

// Wait returns when there is a newer revision, with ErrEnded, or with the cause of ctx.
func (b *Board) Wait(ctx context.Context, revision int64) error {
	return b.await(ctx, func() bool { return b.view.Revision > revision })
}

// await returns when a condition holds, which is called with the mutex held.
func (b *Board) await(ctx context.Context, holds func() bool) error {
	for {
		b.mu.Lock()
		done, changed := holds(), b.changed
		b.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-b.ended:
			return ErrEnded
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Since returns what has changed since a revision; 0 asks for all of it.
func (b *Board) Since(revision int64) View {
	b.mu.Lock()
	defer b.mu.Unlock()
	v := b.view
	v.Name, v.Now, v.Runs, v.Lines, v.Environments = b.Name, ms(time.Now()), []Run{}, []Line{}, []Environment{}
	most := 0
	for _, j := range b.jobs {
		v.Jobs = append(v.Jobs, *j)
		if j.commits > most {
			most, v.TourJob = j.commits, j.Name
		}
	}
	for _, p := range b.processes {
		v.Environments = append(v.Environments, p.Environment)
	}
	for _, r := range b.runs {
		if r.revision > revision {
			v.Runs = append(v.Runs, r.clone())
		}
	}
	for _, l := range b.lines {
		if l.revision > revision {
			v.Lines = append(v.Lines, l)
		}
	}
	return v
}

// Await returns the first run that matches, once there is one, or the cause of ctx. matches is
// called with the board locked, and must not use it.
func (b *Board) Await(ctx context.Context, matches func(Run) bool) (found Run, err error) {
	err = b.await(ctx, func() bool {
		i := slices.IndexFunc(b.runs, func(r *Run) bool { return matches(*r) })
		if i >= 0 {
			found = b.runs[i].clone()
		}
		return i >= 0
	})
	return found, err
}

// AwaitIdle returns when no run of a job is in progress, or with the cause of ctx.
func (b *Board) AwaitIdle(ctx context.Context, job string) error {
	return b.await(ctx, func() bool { return !b.isRunning(job) })
}

// CommitsNow reports whether the run in an environment holds its job's lock, and the job has
// been seen to write in transactions, which carry the held check.
func (b *Board) CommitsNow(id string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.process(id)
	if p == nil || p.run == nil || p.run.Acquired == 0 {
		return false
	}
	j := b.job(p.Job)
	return j != nil && j.commits > 0
}

// IsCaller reports whether a caller at the endpoint is a process of a job.
func (b *Board) IsCaller(job, caller string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.findProcess(func(p *process) bool { return p.Job == job && p.caller == caller }) != nil
}

// SetJobs makes the board show these jobs. One that was removed is shown until its last run
// has ended.
func (b *Board) SetJobs(jobs []project.Function) {
	b.change(func() {
		former := b.jobs
		b.jobs = nil
		for _, f := range jobs {
			spec := f.Spec
			j := &Job{Name: spec.Name}
			if i := slices.IndexFunc(former, func(j *Job) bool { return j.Name == spec.Name }); i >= 0 {
				j = former[i]
				former = slices.Delete(former, i, i+1)
			}
			j.About, j.Language = f.About, ""
			if f.Runtime != nil {
				j.Language = f.Runtime.Language
			}
			j.Schedule, j.TimeZone, j.Lease = spec.Schedule, spec.TimeZone, spec.WithDefaults().Lease.Milliseconds()
			j.Trouble, j.removed = "", false
			b.jobs = append(b.jobs, j)
		}
		for _, j := range former {
			j.About, j.Schedule, j.Next, j.removed = "is no longer there: its run ends as it began", "", 0, true
			b.jobs = append(b.jobs, j)
			b.dropIfRemoved(j)
		}
	})
}

// SetNext sets when a job's schedule fires next.
func (b *Board) SetNext(job string, next time.Time) {
	b.changeJob(job, func(j *Job) { j.Next = ms(next) })
}

// SetUnscheduled sets why a job's schedule is not played; "": it is.
func (b *Board) SetUnscheduled(job, why string) {
	b.changeJob(job, func(j *Job) { j.Trouble = why })
}

// SetLogFile sets the file with a job's log lines.
func (b *Board) SetLogFile(job, path string) {
	b.changeJob(job, func(j *Job) { j.Log = path })
}

// AddNote adds a warning that is shown until the end.
func (b *Board) AddNote(text string) {
	b.change(func() { b.view.Notes = append(slices.Clip(b.view.Notes), text) })
}

// SetBuildErrors sets why jobs could not be built again; nil: they could.
func (b *Board) SetBuildErrors(errors []string) {
	b.change(func() { b.view.Broken = strings.Join(errors, "\n\n") })
}

// SetTour shows how far the guided tour is; nil: there is none. The value must not change any more.
func (b *Board) SetTour(t *Tour) { b.change(func() { b.view.Tour = t }) }

// IsOnTour reports whether the guided tour of a job is in progress.
func (b *Board) IsOnTour(job string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.view.Tour != nil && b.view.Tour.Job == job && !b.view.Tour.Over()
}

// CountHistory counts an event that was added to the history.
func (b *Board) CountHistory() { b.change(func() { b.view.Counts.Events++ }) }

// Say adds a line about a job, or "". See [Line] for the kinds.
func (b *Board) Say(job, kind, text string) {
	b.change(func() { b.say(time.Now(), job, "", kind, text) })
}

// change makes a change, as the next revision.
func (b *Board) change(apply func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.view.Revision++
	apply()
	close(b.changed)
	b.changed = make(chan struct{})
}

// changeJob changes a job, if it is still there.
func (b *Board) changeJob(name string, apply func(*Job)) {
	b.change(func() {
		if j := b.job(name); j != nil {
			apply(j)
		}
	})
}

// The methods below are called with the mutex held.

func (b *Board) job(name string) *Job {
	if i := slices.IndexFunc(b.jobs, func(j *Job) bool { return j.Name == name }); i >= 0 {
		return b.jobs[i]
	}
	return nil
}

func (b *Board) isRunning(job string) bool {
	return b.findProcess(func(p *process) bool { return p.Job == job && p.run != nil }) != nil
}

func (b *Board) process(id string) *process {
	return b.findProcess(func(p *process) bool { return p.ID == id })
}

func (b *Board) findProcess(matches func(*process) bool) *process {
	if i := slices.IndexFunc(b.processes, matches); i >= 0 {
		return b.processes[i]
	}
	return nil
}

// lastRun returns the newest run that matches, or nil.
func (b *Board) lastRun(matches func(*Run) bool) *Run {
	for _, r := range slices.Backward(b.runs) {
		if matches(r) {
			return r
		}
	}
	return nil
}

// touch has a run sent to the viewers again.
func (b *Board) touch(r *Run) { r.revision = b.view.Revision }

func (b *Board) mark(r *Run, kind string, at time.Time, text string) {
	b.touch(r)
	r.Marks = append(r.Marks, Mark{Kind: kind, At: ms(at), Text: text})
	if len(r.Marks) > maxMarks {
		r.Marks = slices.Delete(r.Marks, 0, len(r.Marks)-maxMarks)
	}
}

func (b *Board) say(at time.Time, job, process, kind, text string) {
	b.lineID++
	b.lines = append(b.lines, Line{revision: b.view.Revision, ID: b.lineID, At: ms(at), Job: job, Environment: process, Kind: kind, Text: text})
	if len(b.lines) > maxLines {
		b.lines = slices.Delete(b.lines, 0, len(b.lines)-maxLines)
	}
}

// dropOld removes runs and processes that are too old to be shown.
func (b *Board) dropOld(now time.Time) {
	for len(b.runs) > maxRuns {
		perJob := map[string]int{}
		for _, r := range b.runs {
			perJob[r.Job]++
		}
		oldest := slices.IndexFunc(b.runs, func(r *Run) bool { return r.Ended != 0 && perJob[r.Job] > minRunsPerJob })
		if oldest < 0 {
			break
		}
		b.runs = slices.Delete(b.runs, oldest, oldest+1)
	}
	b.processes = slices.DeleteFunc(b.processes, func(p *process) bool {
		j := b.job(p.Job)
		holds := j != nil && j.Holder != nil && j.Holder.Environment == p.ID
		return p.Gone != 0 && !holds && now.UnixMilli()-p.Gone > goneFor.Milliseconds()
	})
}

// dropIfRemoved removes a job that is no longer there, unless a run of it is in progress.
func (b *Board) dropIfRemoved(j *Job) {
	if j.removed && !b.isRunning(j.Name) {
		b.jobs = slices.DeleteFunc(b.jobs, func(other *Job) bool { return other == j })
	}
}

// ms is a time as the page reads it.
func ms(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
