// Package lambdalimit holds Lambda's limit on a function's timeout.
package lambdalimit

import "time"

// Timeout is the longest timeout of a standard function. Lambda Managed Instances allow a longer one.
// It also limits the lifetime of a waiting tick that a lock item stores.
const Timeout = 15 * time.Minute
