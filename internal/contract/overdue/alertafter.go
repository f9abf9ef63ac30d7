package overdue

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/duration"
)

// AlertAfterVariable names the environment variable that holds the age at which a job's uncompleted tick
// pages. The function itself never reads it, so no value can stop a run.
const AlertAfterVariable = "SOLOTICK_ALERT_AFTER"

// ParseAlertAfter parses the value of [AlertAfterVariable]. It returns 0, which selects the default rule, for an
// empty or invalid value.
func ParseAlertAfter(text string) (time.Duration, error) {
	const shortest, longest = 5 * time.Minute, 168 * time.Hour
	if text == "" {
		return 0, nil
	}

	age, err := duration.Parse(text)
	if err != nil || age < shortest || age > longest {
		return 0, fmt.Errorf(`invalid %s %.40q: must be a duration between 5m and 7d, such as "2h"`, AlertAfterVariable, text)
	}
	return age, nil
}
