package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Kind is the type of a [Record].
type Kind string

// Events logged by contenders, and faults injected by the test.
const (
	Acquired  Kind = "acquired"  // an Acquire call started at From and succeeded at To
	Holds     Kind = "holds"     // Lease.Err was still nil at From
	Renewed   Kind = "renewed"   // a renewal was sent at From and acknowledged at To
	Lost      Kind = "lost"      // the holder learned at To that it had lost the lease
	Releasing Kind = "releasing" // the holder was about to release the lock at From
	Released  Kind = "released"  // the release has ended; see Outcome
	Writing   Kind = "writing"   // the holder was about to send a fenced write at From
	Wrote     Kind = "wrote"     // the same write has ended; see Outcome

	Killed     Kind = "killed"      // the process was killed at From
	Frozen     Kind = "frozen"      // the process was stopped
	CutOff     Kind = "cut off"     // the process could not reach the table
	BadNetwork Kind = "bad network" // some requests were delayed or dropped
)

// Outcome is the result of a request, as seen by its sender.
type Outcome string

// The outcomes of a release and of a write.
const (
	Done       Outcome = "done"
	Stale      Outcome = "stale"   // rejected because the lease no longer holds the lock
	NotApplied Outcome = "nothing" // not applied, for a reason other than a stale lease
	Unknown    Outcome = "unknown" // no response arrived
)

// Record is one line of a process's log. Times come from [Now].
type Record struct {
	Kind     Kind          `json:"kind"`
	Process  string        `json:"process"`
	Lock     string        `json:"lock,omitempty"`
	Token    int64         `json:"token,omitempty"`
	From     time.Duration `json:"from"`
	To       time.Duration `json:"to"`
	LastPoll time.Duration `json:"last_poll,omitempty"` // when Acquire last polled before it took the lock
	ID       string        `json:"id,omitempty"`        // unique ID of a write
	Outcome  Outcome       `json:"outcome,omitempty"`
}

// Entry is the item stored by one write. A lock's entries are numbered from 1 in commit order.
type Entry struct {
	Lock   string
	Number int
	Token  int64
	ID     string
}

// History holds the records and table entries for a set of locks.
type History struct {
	Lease   time.Duration // lease duration, the same for all holders
	Records []Record      // in the order of each process's log
	Entries []Entry
}

// Now reads the system's monotonic clock. Package time uses the same clock, but its readings
// cannot be compared between processes.
func Now() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		panic(fmt.Sprintf("history: no monotonic clock: %v", err))
	}
	return time.Duration(now.Nano())
}

// Log is the log of one process. Writes are unbuffered, so killing the process loses no
// records.
type Log struct {
	process string

	mu   sync.Mutex
	file io.Writer
	err  error
}

// NewLog returns a log that uses process as the default for [Record.Process].
func NewLog(process string, file io.Writer) *Log { return &Log{process: process, file: file} }

// Append appends a record.
func (l *Log) Append(r Record) {
	if r.Process == "" {
		r.Process = l.process
	}
	line, err := json.Marshal(r)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		_, err = l.file.Write(append(line, '\n'))
	}
	l.err = errors.Join(l.err, err)
}

// Err returns the error that prevented a record from being written, if any.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Read returns a log's records. It tolerates a truncated last line.
func Read(path string) ([]Record, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var records []Record
	for line := range bytes.Lines(data) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		var record Record
		if err := json.Unmarshal(line, &record); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", path, len(records)+1, err)
		}
		records = append(records, record)
	}
	return records, nil
}
