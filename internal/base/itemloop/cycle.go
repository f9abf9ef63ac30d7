package itemloop

import "strings"

// These texts start the error of a list that returns to an earlier position.
const (
	RepeatedToken = "page token is repeated"
	RepeatedKey   = "item key is repeated"
)

// Cycled reports whether a run's recorded error says that the cursor's list repeats itself.
func (c Cursor) Cycled(recorded string) bool {
	if c.Paged {
		return strings.Contains(recorded, RepeatedToken)
	}
	return strings.Contains(recorded, RepeatedKey)
}
