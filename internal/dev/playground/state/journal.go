package state

import (
	"bufio"
	"errors"
	"iter"
	"os"
	"sync"
)

// journal is a file that has a line for each change.
type journal struct {
	file *os.File

	mu      sync.Mutex
	pending []byte // lines that are not in the file yet

	writing   sync.Mutex  // held by whoever writes to the file, also the lines of those who wait
	lost      func(error) // nil before the end of begin, and after close
	size      int64
	firstSize int64
	err       error // why it is not complete
}

// journals get the same changes. They are a [locktest.Journal].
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

// flush writes what is pending. j.writing is held.
func (j *journal) flush() {
	if j.lost == nil {
		return
	}
	j.mu.Lock()
	lines := j.pending
	j.pending = nil
	j.mu.Unlock()
	if len(lines) == 0 || j.err != nil { // a line after an incomplete one could not be read
		return
	}
	n, err := j.file.Write(lines)
	j.size += int64(n)
	if err != nil {
		j.err = err
		j.lost(err)
	}
}

// begin writes the entries from before the first change, and then the changes since. When it
// returns, the file is complete.
func (j *journal) begin(header []byte, entries iter.Seq[[]byte], lost func(error)) error {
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
	j.size, j.firstSize, j.lost = info.Size(), info.Size(), func(error) {} // the error is returned
	j.flush()
	err = j.err
	j.lost = lost
	j.writing.Unlock()
	return errors.Join(err, j.file.Sync())
}

// close writes what is pending and closes the file. Later changes are in the one that follows.
func (j *journal) close() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.flush()
	j.lost = nil
	return j.file.Close()
}

func (all journals) close() (err error) {
	for _, j := range all {
		err = errors.Join(err, j.close())
	}
	return err
}

const (
	minSize   = 8 << 20 // bytes, up to which a file is never rewritten
	maxGrowth = 4       // times its first size
)

// isCompact reports whether the file needs no rewriting.
func (j *journal) isCompact() bool {
	j.writing.Lock()
	defer j.writing.Unlock()
	return j.err == nil && j.size <= max(minSize, maxGrowth*j.firstSize)
}
