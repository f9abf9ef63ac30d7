package show

import (
	"fmt"
	"io"
	"iter"
	"strings"

	"github.com/mattn/go-runewidth"
)

// Screen prints for people. The zero Width is that of a file: nothing is wrapped.
type Screen struct {
	To    io.Writer
	Width int  // in cells; 0: not a terminal
	Color bool // the terminal takes colours, and nobody said NO_COLOR
}

// Cell is a text in a table. Highlighted ones are what somebody should look at.
type Cell struct {
	Text      string
	Highlight bool
}

const (
	gap        = 2  // cells between columns
	leastWidth = 24 // of a last column that is wrapped
)

// Table prints rows below the names of their columns. The last column is wrapped
// into what the screen leaves for it; where that is too little, each row becomes a
// list of its columns.
func (s Screen) Table(head []string, rows [][]Cell) { s.print(head, rows) }

// measured is how many rows of a long table set the widths of its columns.
const measured = 1000

// LongTable is [Screen.Table] for a list of any length, whose rows it prints as they come. A
// later cell that is wider than its column moves the rest of its row. It returns how many rows
// there were; without one it prints nothing. An error ends it, and when that comes early
// nothing was printed either.
func LongTable[T any](s Screen, head []string, list iter.Seq2[T, error], row func(T) []Cell) (n int, err error) {
	var first [][]Cell
	var t *table // nil: the first rows are not printed yet
	for element, err := range list {
		if err != nil {
			return n, err
		}
		n++
		if t != nil {
			t.row(row(element))
		} else if first = append(first, row(element)); len(first) == measured {
			t, first = s.print(head, first), nil
		}
	}
	if len(first) > 0 {
		s.print(head, first)
	}
	return n, nil
}

// table is how rows are printed on a screen.
type table struct {
	Screen
	head   []string
	widths []int
	before int  // cells in front of the last column
	last   int  // cells of the last column; 0: it is not wrapped
	lists  bool // a row is a list of its columns
	rows   int  // printed so far
}

// print prints a table, to which more rows can be added.
func (s Screen) print(head []string, rows [][]Cell) *table {
	names := make([]Cell, len(head))
	for i, name := range head {
		names[i].Text = name
	}
	rows = append([][]Cell{names}, rows...)
	t := &table{Screen: s, head: head, widths: make([]int, len(head))}
	for i := range head {
		for _, row := range rows {
			t.widths[i] = max(t.widths[i], runewidth.StringWidth(Clean(row[i].Text)))
		}
		t.before += t.widths[i] + gap
	}
	last := t.widths[len(head)-1]
	t.before -= last + gap
	if s.Width > 0 && t.before+last > s.Width {
		t.last = s.Width - t.before
		t.lists = t.last < leastWidth
	}
	if t.lists {
		rows = rows[1:] // each has the names
	}
	for _, row := range rows {
		t.row(row)
	}
	return t
}

// Row prints one row of a table whose rows come one by one. widths are those of its columns;
// the last one does not count.
func (s Screen) Row(widths []int, row []Cell) {
	t := &table{Screen: s, widths: widths}
	for _, w := range widths {
		t.before += w + gap
	}
	if left := s.Width - t.before; left >= leastWidth {
		t.last = left
	}
	t.row(row)
}

func (t *table) row(row []Cell) {
	t.rows++
	if t.lists {
		if t.rows > 1 {
			fmt.Fprintln(t.To)
		}
		t.List(t.head, row)
		return
	}
	var b strings.Builder
	for i, c := range row[:len(row)-1] {
		text := Clean(c.Text)
		b.WriteString(t.paint(text, c.Highlight) + strings.Repeat(" ", max(t.widths[i]-runewidth.StringWidth(text), 0)+gap))
	}
	end := row[len(row)-1]
	for i, line := range wrap(Clean(end.Text), t.last) {
		if i > 0 {
			b.WriteString("\n" + strings.Repeat(" ", t.before))
		}
		b.WriteString(t.paint(line, end.Highlight))
	}
	fmt.Fprintln(t.To, strings.TrimRight(b.String(), " "))
}

// List prints the names of columns and one row below each other. Empty cells are
// left out.
func (s Screen) List(head []string, row []Cell) {
	widest := 0
	for _, name := range head {
		widest = max(widest, runewidth.StringWidth(name))
	}
	for i, c := range row {
		if c.Text == "" {
			continue
		}
		for n, line := range wrap(Clean(c.Text), max(0, s.Width-widest-gap)) {
			name := head[i]
			if n > 0 {
				name = ""
			}
			fmt.Fprintln(s.To, name+strings.Repeat(" ", widest+gap-runewidth.StringWidth(name))+s.paint(line, c.Highlight))
		}
	}
}

// Say prints a sentence, wrapped between words.
func (s Screen) Say(text string) {
	for _, line := range wrap(Clean(text), s.Width) {
		fmt.Fprintln(s.To, line)
	}
}

func (s Screen) paint(text string, highlight bool) string {
	if !highlight || !s.Color || text == "" {
		return text
	}
	return "\x1b[1;31m" + text + "\x1b[0m"
}

// wrap breaks text at its plain spaces into lines of width cells; 0: not at all. A longer word
// has a line of its own. Within a line several spaces stay.
func wrap(text string, width int) []string {
	if width <= 0 || runewidth.StringWidth(text) <= width {
		return []string{text}
	}
	var lines []string
	line, spaces := "", ""
	for word := range strings.SplitSeq(text, " ") {
		switch {
		case word == "":
			spaces += " "
			continue
		case line == "":
			line = word
		case runewidth.StringWidth(line+spaces+word) > width:
			lines = append(lines, line)
			line = word
		default:
			line += spaces + word
		}
		spaces = " "
	}
	return append(lines, line)
}
