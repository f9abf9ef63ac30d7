package board

import (
	"fmt"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/dev/logline"
	"github.com/solotick/solotick/internal/dev/playground/runlog"
)

const (
	// maxDetails is how many bytes of events and log lines are kept of a job's runs. The
	// newest run always has its own.
	maxDetails = 2 << 20
	// maxEvent is how many bytes of an event are shown.
	maxEvent = 64 << 10
)

// details are what is kept of a run only while there is room.
type details struct {
	event   []byte
	log     runlog.Log
	failure *Failure
	dropped bool // event and log
}

// Details are the event and the log of a run, with the lines after one that was seen.
type Details struct {
	Run     Run       `json:"run"`
	Event   string    `json:"event"`
	Cut     bool      `json:"cut"`    // the event is longer
	Dropped bool      `json:"forgot"` // event and lines are no longer kept here
	Failure *Failure  `json:"fault,omitempty"`
	Lines   []LogLine `json:"lines"`
	From    int       `json:"from"`   // the first line that was left out
	To      int       `json:"to"`     // the next one that is there; the same as From: none was
	Newest  bool      `json:"newest"` // of its job
}

// LogLine is a line that a function logged.
type LogLine struct {
	Number int    `json:"number"` // from 1, in its run
	At     int64  `json:"at"`
	Level  string `json:"level"`
	Text   string `json:"text"`
	Cut    bool   `json:"cut"`
}

// Details returns those of a run, and false if the run is no longer known.
func (b *Board) Details(id int64, after int) (Details, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	run := b.lastRun(func(r *Run) bool { return r.ID == id })
	if run == nil {
		return Details{}, false
	}
	newest := b.lastRun(func(r *Run) bool { return r.Job == run.Job })
	event := run.details.event
	d := Details{
		Run: run.clone(), Dropped: run.details.dropped, Failure: run.details.failure, Lines: []LogLine{}, Newest: run == newest,
		Event: strings.ToValidUTF8(string(event[:min(len(event), maxEvent)]), "\uFFFD"), Cut: len(event) > maxEvent,
	}
	var lines []runlog.Line
	lines, d.From, d.To = run.details.log.After(after)
	for _, line := range lines {
		level, text := logline.Full(strings.ToValidUTF8(line.Text, "\uFFFD"))
		if d.Failure != nil && logline.RepeatsError(line.Text) {
			text = "(the error, as Lambda was told it)"
		}
		d.Lines = append(d.Lines, LogLine{Number: line.Number, At: ms(line.Time), Level: level, Text: text, Cut: line.Cut})
	}
	return d, true
}

// Event returns the event of a run, and the run.
func (b *Board) Event(id int64) (event []byte, run Run, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	found := b.lastRun(func(r *Run) bool { return r.ID == id })
	switch {
	case found == nil:
		return nil, Run{}, fmt.Errorf("run %d is no longer known here", id)
	case found.details.dropped:
		return nil, Run{}, fmt.Errorf("the event of run %s is no longer kept", found.Name)
	case found.Invoked == 0:
		return nil, Run{}, fmt.Errorf("run %s was given no event: its process did not start", found.Name)
	}
	return found.details.event, found.clone(), nil
}

// dropOldDetails drops those of the oldest runs of a job if there is no room for all.
func (b *Board) dropOldDetails(job string) {
	size, newest := 0, true
	for _, r := range slices.Backward(b.runs) {
		if r.Job != job || r.details.dropped {
			continue
		}
		size += r.details.size()
		if !newest && r.Ended != 0 && size > maxDetails {
			r.details = &details{dropped: true, failure: r.details.failure}
		}
		newest = false
	}
}

func (d *details) size() int { return len(d.event) + d.log.Size() }
