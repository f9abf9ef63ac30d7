package installation

import (
	"fmt"
	"regexp"
	"unicode/utf8"
)

// AlertTag is the template parameter that sets [AlertTagVariable].
const AlertTag = "AlertTag"

// The observer's environment variables for alert events.
const (
	// AlertBusVariable makes the observer also publish each alert as an event. Its value is the name
	// or ARN of the bus.
	AlertBusVariable = "SOLOTICK_ALERT_BUS"
	// AlertTagVariable holds the key of the function's tag that those events include.
	AlertTagVariable = "SOLOTICK_ALERT_TAG"
)

const (
	// AlertSource is the source of alert events. Only the observer's role can publish it.
	AlertSource = "solotick.alerts"
	// DefaultAlertTag is the default of [AlertTagVariable].
	DefaultAlertTag = "team"
)

// TestAlert is the observer's input for a test alert. The alert takes the route of the function's
// tag, or of untagged jobs if both fields are empty.
type TestAlert struct {
	Test *TestedJob `json:"test_alert"`
}

// TestedJob names the job of a [TestAlert].
type TestedJob struct {
	Job      string `json:"job,omitempty"`
	Function string `json:"function,omitempty"`
}

// tagKey omits the length limit. With {1,128}, compiling it would allocate 5 MB at every start.
var tagKey = regexp.MustCompile(`^[\p{L}\p{Z}\p{N}_.:/=+@-]+$`)

// CheckAlertTag returns an error if key, the value of the named setting, cannot be the key of a tag.
func CheckAlertTag(setting, key string) error {
	if !tagKey.MatchString(key) || utf8.RuneCountInString(key) > 128 {
		return fmt.Errorf("invalid %s %q: must be a tag key of 1 to 128 letters, digits, spaces or _.:/=+-@, such as %s", setting, key, DefaultAlertTag)
	}
	return nil
}
