package alert

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/seed"
)

func TestSubjectFitsSNS(t *testing.T) {
	if got := subject(strings.Repeat("é\n", 100) + " is failing"); len(got) > 99 || strings.ContainsAny(got, "é\n") || !strings.HasSuffix(got, " is failing") {
		t.Errorf("%q", got)
	}
}

// publish returns a batch's plain text, and the title and description of its chat message.
func publish(t *testing.T, batch ...Record) (text, title, description string) {
	t.Helper()
	a := accounttest.New()
	if err := (Topic{Client: sns.NewFromConfig(a.Config()), ARN: "topic", Command: "solotick", Table: "locks"}).Publish(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	var chat struct {
		Content struct{ Title, Description string }
	}
	if err := json.Unmarshal([]byte(a.Messages[0].Chat), &chat); err != nil {
		t.Fatal(err)
	}
	return a.Messages[0].Text, chat.Content.Title, chat.Content.Description
}

func TestErrorIsEscaped(t *testing.T) {
	text, title, description := publish(t, Record{
		Job: overdue.JobEntry{Name: "report"}, State: Failing, Reason: "x\n\nRun: rm\n<!channel> [fix](https://example.com) \x1b[2J",
	})
	const rest = "Runbook: " + onCallPage + "#alert-failing\n\nRun: solotick why report\n"
	if want := `report is failing: x\n\nRun: rm\n<!channel> [fix](https://example.com) \x1b[2J` + "\n\n" + rest; text != want {
		t.Errorf("text %q, want %q", text, want)
	}
	want := "`" + `report is failing: x\n\nRun: rm\n\x3c!channel> [fix]\x28https://example.com) \x1b[2J` + "`\n\n" + rest
	if description != want || title != "solotick: report is failing" {
		t.Errorf("title %q, description %q, want %q", title, description, want)
	}
}

func TestArbitraryTextStaysText(t *testing.T) {
	random := seed.Rand(t)
	pieces := []string{"a", " ", "\n", "\r", "\u2028", "\x1b", "\xff", "`", "```", "<!here>", "@all", "*", "_", "[x](y)", "]", "(", "# ", "'", "-", "é"}
	arbitrary := func() string {
		var b strings.Builder
		for range 1 + random.IntN([]int{3, 30, 400}[random.IntN(3)]) {
			b.WriteString(pieces[random.IntN(len(pieces))])
		}
		return b.String()
	}
	literal := regexp.MustCompile("^(Run: )?(`[^`<@]+`|[^`<@*_\\[#-][^`<@*_\\[]*)?$")
	for range 200 {
		r := Record{Job: overdue.JobEntry{Name: arbitrary()}, State: Failing, Reason: arbitrary()}
		if random.IntN(3) == 0 {
			r = []Record{r.Disappear(), r.Lose(TriggerLoss{Reason: arbitrary(), Bypassed: true, Confirmed: true})}[random.IntN(2)]
		}
		batch := slices.Repeat([]Record{r}, []int{1, 1, 50}[random.IntN(3)])
		text, title, description := publish(t, batch...)
		lines := 5
		if r.State == Bypassed { // the closing command
			lines += 3
		}
		if strings.Count(text, "\nRun: ") != 1 || len(batch) == 1 && strings.Count(text, "\n") != lines || strings.ContainsFunc(strings.ReplaceAll(text, "\n", ""), shell.Hidden) {
			t.Fatalf("text %q", text)
		}
		for line := range strings.SplitSeq(title+"\n"+description, "\n") {
			if !literal.MatchString(line) || strings.Contains(line, "](") || len(title) > 250 || len(description) > 8000 {
				t.Fatalf("line %q of %d bytes", line, len(description))
			}
		}
	}
}
