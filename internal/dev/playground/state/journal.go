package state

import (
	"bufio"
	"errors"
	"iter"
	"os"
	"sync"
)

// journal is an append-only file with one line per change.
type journal struct {
	file *os.File

	mu      sync.Mutex
	pending []byte // lines that are not in the file yet

	writing   sync.Mutex  // serializes writes to the file
	onError   func(error) // nil until begin finishes, and after close
	size      int64
	firstSize int64
	err       error // the write error that left the file incomplete
}

// journals is a [locktest.Journal] that writes each change to several files.
type journals []*journal

func (all journals) Add(entry []byte) {
	for _, j := range all {
		j.mu.Lock()
		j.pending = append(append(j.pending, entry...), '\n')
		j.mu.Unlock()
	}
}

func (all journals) Flush() {
	for _, j := range all {
		j.writing.Lock()
		j.flush()
		j.writing.Unlock()
	}
}

// flush writes the pending lines. The caller must hold j.writing.
func (j *journal) flush() {
	if j.onError == nil {
		return
	}
	j.mu.Lock()
	lines := j.pending
	j.pending = nil
	j.mu.Unlock()
	if len(lines) == 0 || j.err != nil { // appending after a partial line would corrupt the file
		return
	}
	n, err := j.file.Write(lines)
	j.size += int64(n)
	if err != nil {
		j.err = err
		j.onError(err)
	}
}

// begin writes the header, the snapshot entries and any changes made since the snapshot.
func (j *journal) begin(header []byte, entries iter.Seq[[]byte], onError func(error)) error {
	out := bufio.NewWriterSize(j.file, 1<<16)
	_, err := out.Write(append(header, '\n'))
	for entry := range entries {
		if err != nil {
			break
		}
		_, err = out.Write(append(entry, '\n'))
	}
	if err = errors.Join(err, out.Flush()); err != nil {
		return err
	}
	info, err := j.file.Stat()
	if err != nil {
		return err
	}
	j.writing.Lock()
	j.size = info.Size()
	j.firstSize = info.Size()
	j.onError = func(error) {} // an error from the flush below is returned, not passed to onError
	j.flush()
	err = j.err
	j.onError = onError
	j.writing.Unlock()
	return errors.Join(err, j.file.Sync())
}

// close flushes and closes the file. The journal writes no further changes.
func (j *journal) close() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.flush()
	j.onError = nil
	return j.file.Close()
}

func (all journals) close() (err error) {
	for _, j := range all {
		err = errors.Join(err, j.close())
	}
	return err
}

const (
	minSize   = 8 << 20 // smaller files are never compacted
	maxGrowth = 4       // multiple of the initial size that triggers compaction
)

// isCompact reports whether the file needs no rewriting.
func (j *journal) isCompact() bool {
	j.writing.Lock()
	defer j.writing.Unlock()
	return j.err == nil && j.size <= max(minSize, maxGrowth*j.firstSize)
}
