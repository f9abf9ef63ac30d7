package golden

import (
	"path/filepath"
	"testing"
)

type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Error(...any)          { r.failed = true }
func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestOnlyRecordedMessagesPass(t *testing.T) {
	file = filepath.Join(t.TempDir(), "testdata", "messages.golden")
	messages := []string{"", "\n", "a", "a\n", "a\n\n\nb", "a\n== b", "\ta"}
	*update = true
	for _, message := range messages {
		Text(t, message, message)
	}
	Text(t, "open "+t.TempDir()+"/a", "path")
	nilError := &recorder{TB: t}
	if Error(nilError, nil); !nilError.failed {
		t.Error("a nil error was recorded")
	}

	*update = false
	Text(t, "open "+t.TempDir()+"/a", "path")
	for _, label := range append([]string{"not recorded"}, messages...) {
		for _, message := range messages {
			r := &recorder{TB: t}
			if Text(r, message, label); r.failed != (message != label) {
				t.Errorf("message %q, entry %q: failed = %v", message, label, r.failed)
			}
		}
	}
}
