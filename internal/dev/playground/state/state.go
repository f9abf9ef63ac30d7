// Package state saves the tables of a playground in a folder, so that the next one continues
// with them.
//
// # Guarantees
//
// A change is in the file before the request that made it is answered, all of a
// transaction in one line. So the next playground has whatever was acknowledged, also
// when this one is killed. An incomplete last line was not acknowledged, and is ignored. One
// playground at a time has the folder.
//
// # Not guaranteed
//
// The last changes may be lost when the machine itself fails: not each one is synced to disk.
//
// # The file
//
// The first line of tables.jsonl is a [Header], and each other one is an entry of a
// [locktest.Journal]. When the file has grown far beyond the size of the tables, a new one
// replaces it; until then both get every change.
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

	"github.com/solotick/solotick/internal/toolkit/group"
	"github.com/solotick/solotick/internal/toolkit/local"
	"github.com/solotick/solotick/lockkit/locktest"
)

// Store is a folder, locked by this process, with the tables of a DB. After [Store.Save] its
// methods are safe for concurrent use.
type Store struct {
	Header
	// Loaded reports whether the tables are those of an earlier playground.
	Loaded bool

	folder    string
	lock      *os.File
	db        *locktest.DB
	processes *os.File       // a line with the PID and the holder's name for each
	earlier   map[string]int // process groups of the earlier playground, by holder

	rewriting sync.Mutex
	current   journals // the file; none before Save
	lost      func(error)
	closed    bool
}

// Header is the first line of the file.
type Header struct {
	Format int       `json:"solotick_tables"`
	Since  time.Time `json:"since"` // when the tables began
	// Tables are those that the repository defined, by their names.
	Tables map[string]Table `json:"tables"`
}

// Table is how the repository defined a table, to be compared with its next definition.
type Table struct {
	Key   string `json:"key"`
	Form  string `json:"form"`  // a checksum of its definition
	Items string `json:"items"` // a checksum of its first items
}

// format changes when a program of today could not read the file.
const format = 1

// InUseError says that another playground has the folder.
type InUseError struct {
	At string // its address; "": it has none yet
}

func (e *InUseError) Error() string {
	if e.At == "" {
		return "another solotick up of this folder has the tables"
	}
	return "the solotick up at " + e.At + " has the tables"
}

// ErrDamaged says that the saved tables cannot be read, and what to do.
var ErrDamaged = errors.New("`solotick up --fresh` begins anew")

// FolderOf is where the tables of a repository are saved. It depends on the whole path,
// because several checkouts may have the same name.
func FolderOf(root string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(cache, "solotick", "tables", fmt.Sprintf("%s-%.4x", filepath.Base(root), sha256.Sum256([]byte(root)))), nil
}

// Open locks a folder, which is made if it does not exist, and loads the saved tables into an
// empty DB, unless fresh is set. The files do not change before [Store.Save]. The error is an
// [InUseError], [ErrDamaged], or the system's.
func Open(folder string, db *locktest.DB, fresh bool) (_ *Store, err error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(filepath.Join(folder, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, lock.Close())
		}
	}()
	free, err := local.TryLock(lock)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if !free {
		at, err := io.ReadAll(lock)
		return nil, errors.Join(&InUseError{At: string(at)}, err)
	}
	s := &Store{folder: folder, lock: lock, db: db, Header: Header{Format: format, Since: time.Now().UTC().Truncate(time.Second), Tables: map[string]Table{}}}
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
		_ = file.Close() // it was only read
	}
	if err != nil {
		_ = s.processes.Close() // it is empty
		return nil, fmt.Errorf("%s has the tables of the last time, and cannot be read: %w; %w", s.path(), err, ErrDamaged)
	}
	return s, nil
}

func (s *Store) path() string { return filepath.Join(s.folder, "tables.jsonl") }

// load reads the file into the DB, without an incomplete last line.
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
		return fmt.Errorf("another version of solotick has written it, in form %d, and this one reads form %d", h.Format, format)
	}
	if h.Tables == nil {
		h.Tables = map[string]Table{}
	}
	s.Header, s.Loaded = h, true
	return nil
}

// Save writes the tables to the file, and every change from now on. lost is called if that
// fails later, for want of space for example; [Store.Compact] tries again.
func (s *Store) Save(lost func(error)) error {
	s.lost = lost
	return s.rewrite()
}

// Compact rewrites the file if it has grown, or could not be written to. Requests are
// answered meanwhile. Call it now and then; after Close it does nothing.
func (s *Store) Compact() error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	if s.closed || s.current[0].isCompact() {
		return nil
	}
	return s.rewrite()
}

// Define adds tables to those that the repository has defined. After Close it does nothing.
func (s *Store) Define(tables map[string]Table) error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	if s.closed {
		return nil
	}
	maps.Copy(s.Tables, tables)
	return s.rewrite()
}

// rewrite replaces the file by one with the tables of now. The former one is complete until
// then.
func (s *Store) rewrite() (err error) {
	header, err := json.Marshal(s.Header)
	if err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(s.folder, "next.jsonl"))
	if err != nil {
		return err
	}
	before, next := s.current, &journal{file: file}
	entries := s.db.Keep(append(slices.Clip(before), next))
	if err = next.begin(header, entries, s.lost); err == nil {
		err = os.Rename(file.Name(), s.path())
	}
	if err != nil {
		s.db.Keep(before)
		return errors.Join(err, next.close(), os.Remove(file.Name()))
	}
	s.current = journals{next}
	s.db.Keep(s.current)
	_ = before.close() // it was replaced
	return nil
}

// SetAddress tells others who find the folder locked where this playground is.
func (s *Store) SetAddress(address string) error {
	if err := s.lock.Truncate(0); err != nil {
		return err
	}
	_, err := s.lock.WriteAt([]byte(address), 0)
	return err
}

// Close unlocks the folder. The tables must not change any more.
func (s *Store) Close() error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	s.closed = true
	return errors.Join(s.current.close(), s.processes.Close(), s.lock.Close())
}

// openProcesses reads the processes of the earlier playground, and begins a new file.
func (s *Store) openProcesses() error {
	path := filepath.Join(s.folder, "processes")
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.earlier = map[string]int{}
	for line := range strings.Lines(string(text)) {
		var pid int
		var holder string
		if _, err := fmt.Sscan(line, &pid, &holder); err == nil { // else the line is incomplete
			s.earlier[holder] = pid
		}
	}
	s.processes, err = os.Create(path)
	return err
}

// AddProcess saves the PID of a function's process, by the holder's name on its locks.
func (s *Store) AddProcess(pid int, holder string) error {
	_, err := fmt.Fprintln(s.processes, pid, holder)
	return err
}

// IsDead reports whether a holder was a process of the earlier playground, and has ended with
// all that it has started. It waits for that until a time.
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
