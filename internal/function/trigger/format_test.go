package trigger

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/stored"
)

// The observer stores the trigger of each long job.
func TestStoredFormatOfSource(t *testing.T) {
	stored.JSON[Source](t, `{"ARN": "arn", "Input": "[1]", "Paths": {"time": "$.time"}}`)
}

// With another name, a job would get a new lock and could repeat its work. [TestLockNameIsFrozen] has the
// names of inputs.
func TestStoredFormatOfLockName(t *testing.T) {
	const function = "arn:aws:lambda:us-east-1:123456789012:function:report"
	lock := func(invoked, sender string) string {
		event, err := Source{ARN: sender}.Event(time.Unix(1e9, 0))
		if err != nil {
			t.Fatal(err)
		}

		var c Config
		return c.LockName(invoked, c.Classify(event).Trigger)
	}
	stored.Values(t, map[string]string{
		function + "#rule/hourly":                       lock(function, "arn:aws:events:us-east-1:123456789012:rule/hourly"),
		function + "#alias/live#schedule/default/daily": lock(function+":live", "arn:aws:scheduler:us-east-1:123456789012:schedule/default/daily"),
	})
}

// Commands look for these texts in recorded errors.
func TestStoredFormatOfErrorTexts(t *testing.T) {
	stored.Values(t, map[string]string{"the handler did not run: ": NotRun, "the runtime exited: ": RuntimeExited})
}
