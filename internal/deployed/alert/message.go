package alert

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/shell"
)

const (
	maxSeparate = 5    // if one poll has more changes, they are sent as one summary
	maxListed   = 6000 // maximum bytes in a summary's job list; chat clients show 8,000 characters
	maxSubject  = 99   // SNS's limit
)

// Topic publishes alerts.
type Topic struct {
	Client  *sns.Client
	ARN     string
	Command string // such as "solotick --stack shop"
	Table   string // lock table, for the command that shows a removed job's history
}

// Batches groups the changes of one poll into messages.
func Batches(changes []Record) (batches [][]Record) {
	if len(changes) > maxSeparate {
		return [][]Record{changes}
	}
	for _, r := range changes {
		batches = append(batches, []Record{r})
	}
	return batches
}

// Publish sends one SNS message for a batch of changes. HTTPS subscribers receive it in the
// custom notification format of AWS's chat integration, because that integration ignores plain
// text.
func (t Topic) Publish(ctx context.Context, batch []Record) error {
	title, body := t.describe(batch[0])
	if len(batch) > 1 {
		title, body = t.summarize(batch)
	}
	chat, err := json.Marshal(map[string]any{"version": "1.0", "source": "custom", "content": map[string]string{"title": subject(title), "description": body}})
	if err != nil {
		return err
	}
	message, err := json.Marshal(map[string]string{"default": body, "https": string(chat)})
	if err != nil {
		return err
	}
	in := &sns.PublishInput{TopicArn: &t.ARN, Subject: aws.String(subject(title)), Message: aws.String(string(message)), MessageStructure: aws.String("json")}
	if _, err := t.Client.Publish(ctx, in); err != nil {
		return fmt.Errorf("publish alert to %s: %w", t.ARN, err)
	}
	return nil
}

func (t Topic) describe(r Record) (title, body string) {
	args := []string{"why", r.Name()}
	switch {
	case r.State == Disappeared:
		args = []string{"history", "--table", t.Table, "--", r.Job.Name}
	case strings.HasPrefix(r.Name(), "-"):
		args = []string{"why", "--", r.Name()}
	}
	return r.headline(), fmt.Sprintf("%s: %s\n\nRun: %s %s\n", r.headline(), r.Reason, t.Command, shell.Line(args...))
}

func (r Record) headline() string {
	if r.State == Failing || r.State == Overdue {
		return r.Name() + " is " + r.State.String()
	}
	return r.Name() + " " + r.State.String()
}

// summarize builds one message for several jobs. It lists unhealthy jobs before recovered
// jobs, so that truncating a long list drops the recovered jobs first.
func (t Topic) summarize(batch []Record) (title, body string) {
	var counts []string
	var list strings.Builder
	omitted := 0
	for _, state := range []State{Failing, Overdue, Disappeared, Healthy} {
		n := 0
		for _, r := range batch {
			if r.State != state {
				continue
			}
			if n++; list.Len() > maxListed {
				omitted++
			} else {
				fmt.Fprintf(&list, "%s: %s\n", r.headline(), r.Reason)
			}
		}
		if n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", state))
		}
	}
	if omitted > 0 {
		fmt.Fprintf(&list, "and %d more\n", omitted)
	}
	title = fmt.Sprintf("%d jobs changed: %s", len(batch), strings.Join(counts, ", "))
	return title, fmt.Sprintf("%s\n\nRun: %s status\n\n%s", title, t.Command, &list)
}

// subject converts a title to an SNS subject, which must be one short line of printable ASCII.
// It cuts a long title in the middle, to keep the job's state at the end.
func subject(title string) string {
	text := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, "solotick: "+title)
	if len(text) > maxSubject {
		const half = (maxSubject - len("...")) / 2
		return text[:half] + "..." + text[len(text)-half:]
	}
	return text
}
