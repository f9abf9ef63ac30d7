package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/toolkit/show"
)

const (
	columnGap = 2
	// minDetails is the narrowest useful DETAILS column. With less room, details get separate lines.
	minDetails = 24
)

// column is a column of the terminal's table, with its heading as the first cell.
type column []show.Cell

// newColumn returns the heading, followed by one cell for each job.
func newColumn(heading string, jobs []Status, cell func(Status) show.Cell) column {
	c := column{{Text: heading}}
	for _, j := range jobs {
		c = append(c, cell(j))
	}
	return c
}

// width returns the width of the widest cell that does not exceed the limit, or 0 if all cells exceed it.
func (c column) width(limit int) (widest int) {
	for _, cell := range c {
		if n := runewidth.StringWidth(show.Clean(cell.Text)); n <= limit {
			widest = max(widest, n)
		}
	}
	return widest
}

// empty reports whether every cell below the heading is blank or "-".
func (c column) empty() bool {
	return !slices.ContainsFunc(c[1:], func(cell show.Cell) bool { return cell.Text != "" && cell.Text != "-" })
}

// terminalTable is the layout of the table for one screen.
type terminalTable struct {
	show.Screen
	columns []column // without the details
	widths  []int
	room    int // the width that is left for the details
}

// layOut chooses the columns and their widths, and leaves the remaining room for the details. It omits
// the optional columns that are empty or do not fit. It never shortens a name, because commands need the
// whole name.
//
// The columns of names and health levels are always present.
func layOut(s show.Screen, names, levels column, optional ...column) terminalTable {
	t := terminalTable{Screen: s, room: s.Width}
	add := func(c column, width int) {
		t.columns = append(t.columns, c)
		t.widths = append(t.widths, width)
		t.room -= width + columnGap
	}
	levelWidth := levels.width(s.Width)
	roomForNames := s.Width - columnGap - levelWidth
	add(names, names.width(roomForNames)) // a longer name does not widen the column
	add(levels, levelWidth)
	for _, c := range optional {
		if width := c.width(s.Width); !c.empty() && width <= t.room {
			add(c, width)
		}
	}
	return t
}

// printRow prints the row with index i, where 0 is the heading. If there is no room for a DETAILS
// column, the details follow on separate lines.
func (t terminalTable) printRow(i int, details string) {
	var row []show.Cell
	for _, c := range t.columns {
		row = append(row, c[i])
	}
	if t.room >= minDetails || details == "" { // one line is enough
		t.Row(t.widths, append(row, show.Cell{Text: details}))
		return
	}
	t.Row(t.widths, append(row, show.Cell{}))
	t.Row([]int{0}, []show.Cell{{}, {Text: details}}) // the empty cell indents the details
}

// oneLine shortens details so that they add no line to their row. It returns "" if there is no room for
// a DETAILS column.
func (t terminalTable) oneLine(details string) string {
	if t.room < minDetails {
		return ""
	}
	return runewidth.Truncate(show.Clean(details), t.room, "…")
}

// printHealth prints the table for a terminal. A healthy job takes one line, so that the jobs that
// need attention do not scroll away.
func printHealth(s show.Screen, all []Status) {
	jobs := worstFirst(all)
	t := layOut(s,
		newColumn(strings.ToUpper(noun(all...)), jobs, func(j Status) show.Cell { return show.Cell{Text: cmp.Or(j.Name, j.Job)} }),
		newColumn("HEALTH", jobs, Status.healthCell),
		newColumn("LAST DONE", jobs, func(j Status) show.Cell { return show.Cell{Text: show.Ago(j.now, j.Done)} }),
		newColumn("NEXT", jobs, func(j Status) show.Cell { return show.Cell{Text: j.nextText()} }),
	)
	details := newColumn("DETAILS", jobs, func(j Status) show.Cell {
		switch text := j.details(); {
		case text == "idle": // there is nothing to report
			return show.Cell{}
		case j.level() == health.Healthy:
			return show.Cell{Text: t.oneLine(text)}
		default:
			return show.Cell{Text: text}
		}
	})
	if details.empty() || t.room < minDetails {
		details[0].Text = "" // omit the heading
	}
	for i, cell := range details {
		t.printRow(i, cell.Text)
	}
	s.Println(Total(all) + ".")
}
