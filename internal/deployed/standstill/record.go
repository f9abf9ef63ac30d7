package standstill

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// File is the variable that names the file with the [Record] of a job. Without it a
// process's time is the system's.
const File = "SOLOTICK_STANDSTILL"

// Record is how long time has stood still for a job. The zero value is never.
type Record struct {
	Past  time.Duration // of all that are over
	Since time.Time     // when the one began that goes on; zero: none does
}

// Total is how long time has stood still by now.
func (r Record) Total(now time.Time) time.Duration {
	if r.Since.IsZero() {
		return r.Past
	}
	return r.Past + max(now.Sub(r.Since), 0)
}

// Write puts the record in the place of the one before, for whoever reads meanwhile in one
// step.
func (r Record) Write(file string) error {
	since := int64(0)
	if !r.Since.IsZero() {
		since = r.Since.UnixNano()
	}
	next := file + ".next"
	if err := os.WriteFile(next, fmt.Appendf(nil, "%d %d\n", r.Past, since), 0o600); err != nil {
		return err
	}
	return os.Rename(next, file)
}

// read returns the record in a file.
func read(file string) (r Record, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return r, err
	}
	past, since, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	before, err := strconv.ParseInt(past, 10, 64)
	begin, wrong := strconv.ParseInt(since, 10, 64)
	if err = errors.Join(err, wrong); err != nil {
		return r, err
	}
	if r.Past = time.Duration(before); begin != 0 {
		r.Since = time.Unix(0, begin)
	}
	return r, nil
}
