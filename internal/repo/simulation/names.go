package simulation

import (
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
)

// newLogStream returns the stream of a new execution environment. In a custom log group, such as a stack's,
// Lambda includes the function's name.
func newLogStream(job string) string {
	day := time.Now().UTC().Format("2006/01/02")
	return day + "/" + accounttest.GeneratedName(job, "Function") + "[$LATEST]" + strings.ReplaceAll(newUUID(), "-", "")
}

// newUUID returns a request ID. It has the length of Lambda's, so it needs as much room in the lock item.
func newUUID() string {
	var b [16]byte
	rand.Read(b[:])
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
