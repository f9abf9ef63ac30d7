package installation

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

const canaryPrefix = Name + "-canary-"

// CanaryName returns the name of a resource of `solotick check --canary`. The ID identifies one run
// of that command, and has no hyphen. The name ends with a checksum, so that no name that a user
// chooses is mistaken for it.
func CanaryName(id, part string) string {
	name := canaryPrefix + id + "-" + part
	return fmt.Sprintf("%s-%.4x", name, sha256.Sum256([]byte(name)))
}

// ParseCanary is the inverse of [CanaryName]. For any other name, both results are empty.
func ParseCanary(name string) (id, part string) {
	rest, _ := strings.CutPrefix(name, canaryPrefix)
	id, rest, _ = strings.Cut(rest, "-")
	part = rest[:max(strings.LastIndexByte(rest, '-'), 0)]
	if id == "" || !strings.HasPrefix(name, canaryPrefix) || CanaryName(id, part) != name {
		return "", ""
	}
	return id, part
}

// CanaryOf returns the ID of the canary that owns a name, or "".
func CanaryOf(name string) string {
	id, _ := ParseCanary(name)
	return id
}

// CanaryVersion identifies the behavior of the observer and the samples that a canary relies on.
const CanaryVersion = 1

// CanaryRequest asks the observer to check the jobs of one canary, and to send their alerts to the
// canary's queue. Without a queue, it asks only for the observer's [CanaryVersion].
type CanaryRequest struct {
	Canary *CanaryCheck `json:"canary"`
}

// CanaryCheck is the content of a [CanaryRequest].
type CanaryCheck struct {
	Queue string `json:"queue,omitempty"` // a URL that ends with a [CanaryName]
}

// CanaryResponse is the observer's response to a [CanaryRequest].
type CanaryResponse struct {
	Version int      `json:"canary"`
	Jobs    []string `json:"jobs,omitempty"`  // the locks of the jobs that the observer monitors
	Error   string   `json:"error,omitempty"` // why the check failed
}

// CanaryAlert is a message in a canary's queue.
type CanaryAlert struct {
	Lock   string `json:"lock"`
	State  string `json:"state"`
	Reason string `json:"reason"`
}
