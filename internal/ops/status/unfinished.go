package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// This file presents a job's unfinished work. Package health decides what is listed.

// Work is an entry of the unfinished work, in JSON.
type Work struct {
	Kind  string    `json:"kind"`
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	Text  string    `json:"text"`
}

// WithCommands makes [Print] build its suggested commands with the given function.
func WithCommands(all []Status, command func(args ...string) string) []Status {
	all = slices.Clone(all)
	for i := range all {
		all[i].command = command
	}
	return all
}

// withUnfinished sets the fields that come from the job's list of unfinished work.
func (j Status) withUnfinished() Status {
	list := j.health.Unfinished()
	j.Missed = j.health.Missed
	j.Truncated = list.Incomplete
	j.Notices = list.Notices()
	j.Unfinished = nil
	for _, e := range list.Entries {
		j.Unfinished = append(j.Unfinished, Work{Kind: strings.ReplaceAll(e.Label(), " ", "_"), First: e.First, Last: e.Last, Text: e.Text()})
	}
	var items []events.SkippedItem
	for _, e := range list.All() {
		items = append(items, e.Items...)
	}
	j.Skipped = slices.DeleteFunc(health.Skipped(j.health.Lock), func(item events.SkippedItem) bool { return !slices.Contains(items, item) })
	return j
}

// addUnfinished adds a row for each entry to a job's detailed status. It prints each advice once.
func (j Status) addUnfinished(add func(name string, c show.Cell)) {
	list := j.health.Unfinished()
	advised := map[string]bool{}
	for _, e := range list.Entries {
		if e.Kind == health.KindUnfinished { // the rows of the job's state describe it
			continue
		}
		highlight := e.Level != health.Healthy || e.Kind == health.KindGap
		add(e.Label(), show.Cell{Text: e.Text() + ".", Highlight: highlight})
		for i, step := range e.Steps(j.Job) {
			switch {
			case !advised[step.Text]:
				add("", show.Cell{Text: step.Text})
			case i > 0: // only the command that closes an entry follows its remedy
				add("", show.Cell{Text: "Or close it:"})
			}
			add("", j.commandCell(step.Args))
			advised[step.Text] = true
		}
	}
	if list.Incomplete {
		add("more", show.Cell{Text: "this list is incomplete, so more work may be unfinished"})
	}
}

// commandCell returns an indented command, for a row of its own.
func (j Status) commandCell(args []string) show.Cell {
	format := j.command
	if format == nil {
		format = shell.Solotick{}.Command
	}
	return show.Cell{Text: "  " + format(args...), Command: true}
}

// inline returns a cell's text for use within a sentence.
func inline(c show.Cell) string {
	if c.Command {
		return "`" + strings.TrimSpace(c.Text) + "`"
	}
	return c.Text
}

// unfinishedSummary returns a label for each kind of unfinished work that the job's state does not show.
func (j Status) unfinishedSummary() (c show.Cell) {
	var seen []health.Kind
	for _, e := range j.health.Unfinished().Entries {
		if label := j.label(e); label != "" && !slices.Contains(seen, e.Kind) {
			seen = append(seen, e.Kind)
			c.Text += "; " + label
			c.Highlight = c.Highlight || e.Level != health.Healthy
		}
	}
	return c
}

// label summarizes the entries of one kind. It returns "" if the job's state already shows them.
func (j Status) label(e health.Entry) string {
	missed, _ := health.CountMissed(j.Missed)
	switch {
	case e.Kind == health.KindUnfinished, e.Kind == health.KindMissed && missed == 0:
		return ""
	case e.Kind == health.KindMissed && missed == 1:
		return "1 missed tick"
	case e.Kind == health.KindMissed:
		return fmt.Sprintf("%d missed ticks", missed)
	case e.Kind == health.KindSkippedItems && len(j.Skipped) > 0:
		return "skipped " + show.SkipCount(j.Skipped)
	case e.Kind == health.KindGap:
		return "gap"
	}
	return e.Label()
}
