package clock

import "time"

// SameFiring is the distance below which two ticks of an EventBridge rule count as one. A rule fires
// at most once a minute, and AWS does not say whether a repeated firing keeps its time.
const SameFiring = 30 * time.Second
