// Package runlog stores function logs: per run in memory for the web UI, and per function in
// files for grep and tail. Both stores are bounded. Omitted lines are counted.
package runlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Limits per run. The first and last lines are kept, and the middle is dropped.
const (
	firstLines, firstBytes = 100, 64 << 10
	lastLines, lastBytes   = 900, 192 << 10
	maxLine                = 16 << 10 // bytes per line
)

// Line is a log line of a function.
type Line struct {
	Number    int // 1-based within the run
	Time      time.Time
	Text      string
	Truncated bool // the line was truncated
}

// Log has the lines of a run. The zero value is empty. It is not safe for concurrent use.
type Log struct {
	first, last           []Line
	firstBytes, lastBytes int
	count                 int
}

// Add appends a line. Set truncated if the caller has already shortened the line.
func (l *Log) Add(at time.Time, text string, truncated bool) {
	if len(text) > maxLine {
		text, truncated = text[:maxLine], true
	}
	l.count++
	line := Line{Number: l.count, Time: at, Text: text, Truncated: truncated}
	if len(l.last) == 0 && len(l.first) < firstLines && l.firstBytes+len(text) <= firstBytes {
		l.first = append(l.first, line)
		l.firstBytes += len(text)
		return
	}
	l.last = append(l.last, line)
	l.lastBytes += len(text)
	for len(l.last) > lastLines || l.lastBytes > lastBytes {
		l.lastBytes -= len(l.last[0].Text)
		l.last[0] = Line{} // frees its text
		l.last = l.last[1:]
	}
}

// Size returns the size of the stored text in bytes.
func (l *Log) Size() int { return l.firstBytes + l.lastBytes }

// After returns the stored lines that follow the given line number. Lines in the range [from,
// to) were dropped.
func (l *Log) After(number int) (lines []Line, from, to int) {
	for _, part := range [][]Line{l.first, l.last} {
		for _, line := range part {
			if line.Number > number {
				lines = append(lines, line)
			}
		}
	}
	from = len(l.first) + 1
	to = from
	if len(l.last) > 0 {
		to = l.last[0].Number
	}
	return lines, from, to
}

// maxFile is the size at which a log file is rotated. One old file is kept, with the suffix
// ".1".
const maxFile = 8 << 20

// Files writes one log file per function. It is not safe for concurrent use.
type Files struct {
	dir  string
	max  int64
	open map[string]*os.File // by function
}

// Open creates the log directory if needed. Existing files are appended to.
func Open(dir string) (*Files, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create log directory: %w", err)
	}
	return &Files{dir: dir, max: maxFile, open: map[string]*os.File{}}, nil
}

// Path returns the path of a function's log file.
func (f *Files) Path(function string) string { return filepath.Join(f.dir, function+".log") }

// Write appends text, prefixing each line with the time and the run name.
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

// file returns a function's log file. It rotates the file first if appending the given number
// of bytes would exceed the size limit.
func (f *Files) file(function string, room int64) (file *os.File, err error) {
	path := f.Path(function)
	file = f.open[function]
	if file == nil {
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
