package alert

import (
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/overdue"
)

// unprovenTopic is like [kind.topic]. The notice has no kind, because it is about all jobs.
const unprovenTopic = "ticks without a record"

// Unproven is one job's part of the notice that follows an outage of the observer.
type Unproven struct {
	Job         overdue.JobEntry
	Ticks       string    // names the ticks without a recorded completion, or says why they are unknown
	Logs        string    // the function's log group
	From, Until time.Time // the checks before and after the outage
}

// Record returns a record for [Topic.Publish]. A batch of such records is one notice, and must have no other record.
// Do not store the record.
func (u Unproven) Record() Record {
	return Record{Job: u.Job, Reason: u.Ticks, unproven: &u}
}

// describeUnproven returns the notice about an outage of the observer. It has no rerun, because the ticks may have run.
func (t Topic) describeUnproven(batch []Record, escape func(string) string) (title, body string) {
	title = "ticks left no record during an outage of the observer"
	first := batch[0].unproven

	var b strings.Builder
	fmt.Fprintf(&b, "The observer checked no job from %s to %s, and no completion is recorded for the ticks below. ", formatTime(first.From), formatTime(first.Until))
	b.WriteString("They may have run, so they are not listed as unfinished work. Keep this notice until you have checked them.\n\n")
	fmt.Fprintf(&b, "%sRunbook: %s\n\n", t.account, runbookOf(unprovenTopic))

	for i, r := range batch {
		if b.Len() > maxListed-maxLine {
			fmt.Fprintf(&b, "and %d more jobs, which the observer logs as \"ticks without a record\"\n", len(batch)-i)
			break
		}
		line := fmt.Sprintf("%s: %s (log group %s)", r.Name(), r.Reason, r.unproven.Logs)
		fmt.Fprintln(&b, escape(cut.Middle(shell.Printable(line), maxLine)))
	}

	topic, _ := arn.Parse(t.ARN)
	since := first.From.Add(-time.Hour) // a tick's retries can outlast the last check
	tail := shell.Line("aws", "logs", "tail", first.Logs, "--since", formatTime(since), "--region", topic.Region)
	b.WriteString("\nA tick has run if its function logged \"run ended\" with that tick and the outcome completed. For example, read the first job's log:\n")
	fmt.Fprintln(&b, escape(tail))
	return title, b.String()
}
