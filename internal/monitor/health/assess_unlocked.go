package health

import (
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/monitor/discovery"
)

// Unlocked describes the triggers of the job's function that take no lock, except those that an operator has
// accepted. It returns "" if there are none, or without [Input.Evidence].
func (r Report) Unlocked() string { return DescribeUnlocked(r.unlocked) }

// HasUnlocked reports whether the job's function has a trigger that takes no lock, even an accepted one.
func (r Report) HasUnlocked() bool { return len(r.job.Unlocked.Triggers) > 0 }

// Accepted is [discovery.Unlocked.DescribeAccepted] for the job's function.
func (r Report) Accepted() string { return r.job.Unlocked.DescribeAccepted() }

// DescribeUnlocked returns the cause and the remedy of the first trigger, and the names of any others. It returns ""
// if there are no triggers.
func DescribeUnlocked(u discovery.Unlocked) string {
	if len(u.Triggers) == 0 {
		return ""
	}

	text := u.Triggers[0].Problem
	if names := u.Names(); len(names) > 1 {
		text += fmt.Sprintf("; %d triggers are affected: %s", len(names), ListTriggers(names))
	}
	return text
}

// ListTriggers joins the names of a few triggers, and counts the rest.
func ListTriggers(names []string) string {
	const maxListed = 5
	if more := len(names) - maxListed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// AcceptStep returns the step that closes the incident of a function's unlocked triggers. Its command cannot close
// the incident of a job's disabled trigger by mistake.
func AcceptStep(function string) Step {
	return Step{
		Text: "Do not add a lock if a trigger only keeps the function warm, or if the handler picks its tasks by the clock. " +
			"Fix any other triggers first, and then accept all that remain. Their runs can overlap, and their failures send no alert:",
		Args: []string{"progress", function + discovery.UnlockedSuffix, "--close", "--reason", "intended"},
	}
}
