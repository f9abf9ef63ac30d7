package state

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// Tokens is a directory that records the highest fencing token of each job. Unlike a [Store],
// it is shared by all local commands of a project.
type Tokens string

func (t Tokens) path(job string) string {
	return filepath.Join(string(t), fmt.Sprintf("token-%.8x", sha256.Sum256([]byte(job))))
}

// Highest returns the job's recorded token, or 0 if there is no readable record.
func (t Tokens) Highest(job string) int64 {
	text, err := os.ReadFile(t.path(job))
	if err != nil {
		return 0
	}
	token, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil {
		return 0
	}
	return token
}

// Record stores token unless a higher one is recorded. If two commands record at the same
// instant, either may win.
func (t Tokens) Record(job string, token int64) error {
	if token <= t.Highest(job) {
		return nil
	}
	if err := os.MkdirAll(string(t), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(string(t), "next-token-")
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(file, token)
	if err := errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), t.path(job))
}
