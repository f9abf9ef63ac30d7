package status

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/unfinished"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func TestStatusPresentsEveryKindOfUnfinishedWork(t *testing.T) {
	builder := shell.Solotick{Stack: "shop", Region: "eu-west-1"}
	for _, example := range unfinished.Examples(t) {
		e, s := example.Entry, statusOf(example.Job, example.Report, health.Facts{}, time.Time{}, unfinished.Now)
		var details bytes.Buffer
		Print(show.Screen{To: &details}, WithCommands([]Status{s}, builder.Command))
		want := []string{e.Text(), builder.Command(e.Steps("report")[0].Args...)}
		if e.Kind == health.KindUnfinished {
			want = []string{example.Lock.Prev.Err}
		}
		for _, text := range want {
			if !strings.Contains(details.String(), text) {
				t.Errorf("%s: the details lack %q:\n%s", e.Kind, text, &details)
			}
		}
		if len(s.Unfinished) != 1 || s.Unfinished[0].Text != e.Text() || s.summary().Text == "idle" {
			t.Errorf("%s: got the JSON entries %+v and the summary %q", e.Kind, s.Unfinished, s.summary().Text)
		}
	}
}
