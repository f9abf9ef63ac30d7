package health

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/runner/control"
)

func TestAdviceNamesSecondCommit(t *testing.T) {
	for message, names := range map[string]bool{
		`RunError: RunRefused: singleton: Commit of job "report": a run can call Commit only once: pass all items in one call`: true,
		"ConnectionError: the chat webhook timed out": false,
	} {
		e := Entry{Kind: KindIgnoredError, Ignored: control.IgnoredError{AfterCommit: true, Err: message}, Remedy: Remedy{Action: ForceTick}}
		if advice := e.Advice().String(); strings.Contains(advice, "called Commit twice") != names {
			t.Errorf("%s: got the advice %q", message, advice)
		}
	}
}
