package clock

import (
	"fmt"
	"os"
	"time"
)

// PauseFile is the environment variable that names the file with a job's [Pauses].
const PauseFile = "SOLOTICK_STANDSTILL"

// Pauses records how long a debugger has stopped a job. The Lambda emulator writes the record.
// It includes the start of the current pause, so that a resumed process can compute the total
// before the emulator updates the file.
type Pauses struct {
	Past  time.Duration // total of the finished pauses
	Since time.Time     // start of the current pause; zero while the job is running
}

// Total returns the paused time up to now.
func (p Pauses) Total(now time.Time) time.Duration {
	if p.Since.IsZero() {
		return p.Past
	}
	return p.Past + max(now.Sub(p.Since), 0)
}

// Write replaces the file atomically.
func (p Pauses) Write(file string) error {
	since := int64(0)
	if !p.Since.IsZero() {
		since = p.Since.UnixNano()
	}
	next := file + ".next"
	if err := os.WriteFile(next, fmt.Appendf(nil, "%d %d\n", p.Past, since), 0o600); err != nil {
		return err
	}
	return os.Rename(next, file)
}

// readPauses returns the zero value if the file is missing or invalid.
func readPauses(file string) (p Pauses) {
	text, _ := os.ReadFile(file) // the file does not exist before the first pause
	var since int64
	if _, err := fmt.Sscan(string(text), &p.Past, &since); err != nil {
		return Pauses{}
	}
	if since != 0 {
		p.Since = time.Unix(0, since)
	}
	return p
}
