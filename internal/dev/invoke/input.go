package invoke

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// samples is the folder of the inputs that have names, in this project.
const samples = "events/testdata"

// Input returns what a function is to be given: JSON as it is, that of the file with this
// path, however an editor saved it, or a sample by its name, such as schedule. A sample of a tick is of a
// day long ago, which no job would run any more, so it is given the time when the
// job was due last. "" is what the job's schedule sent then, or the same tick by hand where
// the job would not run it any more. What no function takes is refused before anything is
// started.
func Input(event string, due time.Time, maxAge time.Duration) ([]byte, error) {
	input, err := read(event, due, maxAge)
	if err == nil && len(input) > lambda.MaxPayload {
		return nil, fmt.Errorf("the event has %d bytes: Lambda takes %d at most; put what is large elsewhere, and its place into the event", len(input), lambda.MaxPayload)
	}
	return input, err
}

func read(event string, due time.Time, maxAge time.Duration) ([]byte, error) {
	if event == "" && maxAge > 0 && time.Since(due) > maxAge {
		return events.Encode(events.Tick{Time: due, Source: events.KindManual}, time.Now())
	}
	if event == "" {
		return events.Encode(events.Tick{Time: due, Source: events.KindSchedule, ID: "by-hand", Attempt: 1}, time.Now())
	}
	if text := strings.TrimSpace(event); strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") {
		return fromText("the event", text)
	}
	sample, err := textfile.Read(filepath.Join(samples, event+".json"))
	if err == nil {
		return dueAt([]byte(sample), due)
	}
	file, err := textfile.Read(event)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no event %q: expected JSON such as {}, the path of a file, or a sample%s", event, sampleNames())
	}
	if err != nil {
		return nil, fmt.Errorf("the event: %w", err)
	}
	return fromText("the event file "+event, file)
}

// fromText checks JSON that was typed or read from a file, and trims it.
func fromText(of, text string) ([]byte, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, fmt.Errorf("%s is empty: write {} for a run without a tick", of)
	}
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return nil, fmt.Errorf("%s is no JSON, %w", of, textfile.JSONFault(text, err))
	}
	return []byte(text), nil
}

// dueAt sets the due time of a tick event. Any other event is returned unchanged.
func dueAt(sample []byte, due time.Time) ([]byte, error) {
	tick, err := events.Decode(sample, time.Now())
	if err != nil || tick.Time.IsZero() {
		return sample, nil //nolint:nilerr // not a tick event: passed through unchanged
	}
	var fields map[string]any
	if err := json.Unmarshal(sample, &fields); err != nil {
		return nil, err
	}
	at := "tick"
	if tick.Source == events.KindRule {
		at = "time"
	}
	fields[at] = due.Format(time.RFC3339)
	return json.Marshal(fields)
}

// sampleNames lists the samples, where there are any.
func sampleNames() string {
	files, _ := filepath.Glob(filepath.Join(samples, "*.json")) // the pattern is a constant
	if len(files) == 0 {
		return ", which are in the project's folder " + samples
	}
	for i, f := range files {
		files[i] = strings.TrimSuffix(filepath.Base(f), ".json")
	}
	return ": " + strings.Join(files, ", ")
}

// LastDue is when a job was due last. For a rate, whose phase only the service knows,
// for a function without a schedule, and for a job that is still to be due for the first
// time that is now, in whole seconds.
func LastDue(spec job.Spec, now time.Time) (time.Time, error) {
	now = now.UTC().Truncate(time.Second)
	if spec.Schedule == "" {
		return now, nil
	}
	s, err := schedule.Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		return time.Time{}, err
	}
	if _, rate := s.Every(); rate {
		return now, nil
	}
	return cmp.Or(s.Last(now), now), nil
}
