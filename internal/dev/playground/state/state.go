// Package state persists a playground's tables across restarts.
//
// # Guarantees
//
// Each change is written before its request is acknowledged, so acknowledged writes survive a
// killed process. A transaction is written as one line, and a partial last line is ignored.
// Only one playground can open a directory at a time.
//
// # Limits
//
// Writes are not individually synced, so a system crash can lose the latest changes.
//
// # File format
//
// The first line of tables.jsonl is a [Header]. Every other line is a [locktest.Journal]
// entry. A file that grows much larger than the tables is compacted into a new file. Both
// files receive changes during compaction.
package state

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/toolkit/filelock"
	"github.com/solotick/solotick/internal/toolkit/group"
	"github.com/solotick/solotick/lockkit/locktest"
)

// Store is a locked directory that holds a DB's tables. After [Store.Save], its methods are
// safe for concurrent use.
type Store struct {
	Header
	// Loaded reports whether saved tables were restored.
	Loaded bool

	dir       string
	lock      *os.File
	db        *locktest.DB
	processes *os.File       // one line per process: PID and holder label
	earlier   map[string]int // process group IDs from the previous solotick up, by lock holder label

	rewriting sync.Mutex
	current   journals // empty before Save
	onError   func(error)
	closed    bool
}

// Header is the first line of the file.
type Header struct {
	Format int       `json:"solotick_tables"`
	Since  time.Time `json:"since"` // when the tables were created
	// Tables holds the project's table definitions by name.
	Tables map[string]Table `json:"tables"`
}

// Table summarizes a table definition, to detect later changes.
type Table struct {
	Key        string `json:"key"`
	Definition string `json:"form"`  // a checksum of its definition
	Items      string `json:"items"` // a checksum of its seed data
}

// format is the file format version. Increment it only for incompatible changes.
const format = 1

// InUseError reports that another `solotick up` has locked the state directory.
type InUseError struct {
	At string // address of the other solotick up; empty while it starts
}

func (e *InUseError) Error() string {
	if e.At == "" {
		return "the saved tables are in use by another solotick up"
	}
	return "the saved tables are in use by solotick up at " + e.At
}

// ErrDamaged is wrapped by errors for unreadable saved tables. Its text is the remedy.
var ErrDamaged = errors.New("run `solotick up --fresh` to reset the tables")

// DirOf returns a project's state directory. It depends on the full path because several
// checkouts may share a name.
func DirOf(root string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(cache, "solotick", "tables", fmt.Sprintf("%s-%.4x", filepath.Base(root), sha256.Sum256([]byte(root)))), nil
}

// Open creates and locks the directory. Unless the fresh argument is true, it loads the saved
// tables into db, which must be empty. The saved tables are not modified until [Store.Save].
// Errors include [InUseError] and [ErrDamaged].
func Open(dir string, db *locktest.DB, fresh bool) (_ *Store, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, lock.Close())
		}
	}()

	free, err := filelock.TryLock(lock)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if !free {
		at, err := io.ReadAll(lock)
		return nil, errors.Join(&InUseError{At: string(at)}, err)
	}

	s := &Store{dir: dir, lock: lock, db: db, Header: Header{Format: format, Since: time.Now().UTC().Truncate(time.Second), Tables: map[string]Table{}}}
	if err := s.openProcesses(); err != nil {
		return nil, err
	}
	if fresh {
		return s, nil
	}

	file, err := os.Open(s.path())
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = s.load(file)
		_ = file.Close() // read-only
	}
	if err != nil {
		_ = s.processes.Close() // nothing was written
		return nil, fmt.Errorf("cannot read the saved tables in %s: %w; %w", s.path(), err, ErrDamaged)
	}

	return s, nil
}

func (s *Store) path() string { return filepath.Join(s.dir, "tables.jsonl") }

// load reads the file into the DB, ignoring a partial last line.
func (s *Store) load(file io.Reader) error {
	lines := bufio.NewReaderSize(file, 1<<16)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if n == 1 {
			err = s.readHeader(line)
		} else {
			err = s.db.Replay(line)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
	}
}

func (s *Store) readHeader(line []byte) error {
	var h Header
	if err := json.Unmarshal(line, &h); err != nil {
		return err
	}
	if h.Format != format {
		return fmt.Errorf("another version of solotick wrote the file in format %d, but this version reads only format %d", h.Format, format)
	}
	if h.Tables == nil {
		h.Tables = map[string]Table{}
	}
	s.Header = h
	s.Loaded = true
	return nil
}

// Save writes the tables and starts journaling changes. It calls onError if a later write
// fails, for example on a full disk. [Store.Compact] recovers from such a failure.
func (s *Store) Save(onError func(error)) error {
	s.onError = onError
	return s.rewrite()
}

// Compact rewrites the file if it has grown too large or a write has failed. It does not block
// requests. Call it periodically. After Close it does nothing.
func (s *Store) Compact() error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	if s.closed || s.current[0].isCompact() {
		return nil
	}
	return s.rewrite()
}

// Define records table definitions in the file's [Header]. After Close it does nothing.
func (s *Store) Define(tables map[string]Table) error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	if s.closed {
		return nil
	}
	maps.Copy(s.Tables, tables)
	return s.rewrite()
}

// rewrite replaces the file with a current snapshot. The old file stays complete until it is
// replaced.
func (s *Store) rewrite() (err error) {
	header, err := json.Marshal(s.Header)
	if err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(s.dir, "next.jsonl"))
	if err != nil {
		return err
	}
	before, next := s.current, &journal{file: file}
	entries := s.db.Keep(append(slices.Clip(before), next))
	if err = next.begin(header, entries, s.onError); err == nil {
		err = os.Rename(file.Name(), s.path())
	}
	if err != nil {
		s.db.Keep(before)
		return errors.Join(err, next.close(), os.Remove(file.Name()))
	}
	s.current = journals{next}
	s.db.Keep(s.current)
	_ = before.close() // the old file is no longer needed
	return nil
}

// SetAddress records the playground's address in the lock file for other commands to read.
func (s *Store) SetAddress(address string) error {
	if err := s.lock.Truncate(0); err != nil {
		return err
	}
	_, err := s.lock.WriteAt([]byte(address), 0)
	return err
}

// Close unlocks the directory. The tables must not change afterward.
func (s *Store) Close() error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	s.closed = true
	return errors.Join(s.current.close(), s.processes.Close(), s.lock.Close())
}

// openProcesses reads the list of function processes that the previous `solotick up` started,
// and begins a new list.
func (s *Store) openProcesses() error {
	path := filepath.Join(s.dir, "processes")
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.earlier = map[string]int{}
	for line := range strings.Lines(string(text)) {
		var pid int
		var holder string
		if _, err := fmt.Sscan(line, &pid, &holder); err == nil { // skip a partial line
			s.earlier[holder] = pid
		}
	}
	s.processes, err = os.Create(path)
	return err
}

// AddProcess records a function's PID and its lock holder label.
func (s *Store) AddProcess(pid int, holder string) error {
	_, err := fmt.Fprintln(s.processes, pid, holder)
	return err
}

// IsDead reports whether a lock holder was started by the previous `solotick up` and its whole
// process group has exited. It waits for the exit until the given time.
func (s *Store) IsDead(holder string, until time.Time) bool {
	pid, known := s.earlier[holder]
	for known && !group.Gone(pid) {
		if time.Now().After(until) {
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
	return known
}
