// Package runlog keeps the log lines of functions: those of each run in memory, for the page,
// and those of each function in a file, for grep and tail. Both have a maximum size. Lines that
// are left out are counted.
package runlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// What is kept of a run in memory: its first lines, which say how it began, and its last
// ones, which say how it ended.
const (
	firstLines, firstBytes = 100, 64 << 10
	lastLines, lastBytes   = 900, 192 << 10
	maxLine                = 16 << 10 // bytes of a line
)

// Line is a log line of a function.
type Line struct {
	Number int // from 1, in its run
	Time   time.Time
	Text   string
	Cut    bool // the line was longer
}

// Log has the lines of a run. The zero value is empty. It is not safe for concurrent use.
type Log struct {
	first, last           []Line
	firstBytes, lastBytes int
	count                 int
}

// Add adds a line. cut says that it was longer.
func (l *Log) Add(at time.Time, text string, cut bool) {
	if len(text) > maxLine {
		text, cut = text[:maxLine], true
	}
	l.count++
	line := Line{Number: l.count, Time: at, Text: text, Cut: cut}
	if len(l.last) == 0 && len(l.first) < firstLines && l.firstBytes+len(text) <= firstBytes {
		l.first, l.firstBytes = append(l.first, line), l.firstBytes+len(text)
		return
	}
	l.last, l.lastBytes = append(l.last, line), l.lastBytes+len(text)
	for len(l.last) > lastLines || l.lastBytes > lastBytes {
		l.lastBytes -= len(l.last[0].Text)
		l.last[0] = Line{} // frees its text
		l.last = l.last[1:]
	}
}

// Size is how many bytes of text it keeps.
func (l *Log) Size() int { return l.firstBytes + l.lastBytes }

// After returns the lines after one, 0 for all, and which are missing: from is the number of
// the first of them, and to that of the next line that is kept. They are equal if none is.
func (l *Log) After(number int) (lines []Line, from, to int) {
	for _, part := range [][]Line{l.first, l.last} {
		for _, line := range part {
			if line.Number > number {
				lines = append(lines, line)
			}
		}
	}
	from = len(l.first) + 1
	if to = from; len(l.last) > 0 {
		to = l.last[0].Number
	}
	return lines, from, to
}

// maxFile is the maximum size of a file. Then it is renamed, with ".1" at its end, and replaces
// the one that has this name: a function has at most twice as much.
const maxFile = 8 << 20

// Files writes a file for each function in a folder. It is not safe for concurrent use.
type Files struct {
	folder string
	max    int64
	open   map[string]*os.File // by function
}

// Open makes the folder. Existing files are appended to.
func Open(folder string) (*Files, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, fmt.Errorf("no folder for log files: %w", err)
	}
	return &Files{folder: folder, max: maxFile, open: map[string]*os.File{}}, nil
}

// Path is where the lines of a function are.
func (f *Files) Path(function string) string { return filepath.Join(f.folder, function+".log") }

// Write adds a text. Each of its lines begins with the time and the name of the run.
func (f *Files) Write(function, run string, at time.Time, text string) error {
	head := at.UTC().Format("2006-01-02T15:04:05.000Z ") + run + " "
	entry := head + strings.ReplaceAll(text, "\n", "\n"+head) + "\n"
	file, err := f.file(function, int64(len(entry)))
	if err != nil {
		return err
	}
	_, err = file.WriteString(entry)
	return err
}

// file returns that of a function, which is empty or has room for so many bytes.
func (f *Files) file(function string, room int64) (file *os.File, err error) {
	path := f.Path(function)
	if file = f.open[function]; file == nil {
		if file, err = os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return nil, err
		}
		f.open[function] = file
	}
	info, err := file.Stat()
	if err != nil || info.Size() == 0 || info.Size()+room <= f.max {
		return file, err
	}
	delete(f.open, function)
	if err := errors.Join(file.Close(), os.Rename(path, path+".1")); err != nil {
		return nil, err
	}
	return f.file(function, room)
}

// Close closes the files.
func (f *Files) Close() (err error) {
	for _, file := range f.open {
		err = errors.Join(err, file.Close())
	}
	return err
}
