package main

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/ops/dispatch"
	"github.com/solotick/solotick/internal/repo/unfinished"
)

func TestPromptPresentsEveryKindOfEntry(t *testing.T) {
	for _, e := range unfinished.Examples(t) {
		listed := dispatch.Listed{Entries: e.Report.Unfinished().Of(e.Entry.Last).Entries}
		if got := describeListed(listed, 1); e.Entry.Text() == "" || !strings.Contains(got, e.Entry.Text()) {
			t.Errorf("the prompt of run does not present the kind %q: %s", e.Entry.Kind, got)
		}
	}
}
