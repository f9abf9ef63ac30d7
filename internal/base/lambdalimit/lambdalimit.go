// Package lambdalimit holds the Lambda limit that all releases of solotick must agree on.
package lambdalimit

import "time"

// OldTimeout is Lambda's former limit on a function's timeout. Earlier releases enforce it, and every
// release applies it to the waiting ticks in a lock item, so it must not change.
const OldTimeout = 15 * time.Minute
