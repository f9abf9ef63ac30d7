package acceptance

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// wantWarning checks that scan, status, why and the web UI all show a text.
func (p *pager) wantWarning(text string) {
	p.Helper()
	for _, command := range []string{"scan", "status", "why export"} {
		if out := p.Shell(command).String(); !strings.Contains(out, text) {
			p.Errorf("%s: %q not found in:\n%s", command, text, out)
		}
	}

	if notes := strings.Join(wantUIAgrees(p.Installation).Notes, "\n"); !strings.Contains(notes, text) {
		p.Errorf("web UI: %q not found in:\n%s", text, notes)
	}
}

func TestReportsShowEffectiveAlertAfter(t *testing.T) {
	const byDefault, byAge = "03:06", "05:00"
	var cases []pagerCase
	for name, c := range map[string]struct{ value, warning, page string }{
		"valid value":   {"2 Hours", "", byAge},
		"invalid value": {"90", `invalid SOLOTICK_ALERT_AFTER "90"`, byDefault},
	} {
		cases = append(cases, pagerCase{name: name, function: simulation.Function{Variables: alertAfter(c.value)}, run: func(p *pager) {
			p.DropTicks = true
			p.expect(63)

			// No run has failed, so the sentence must end without the promise of an earlier page.
			out := p.Want(exitFailed, "why export", "first check after 2000-01-03 "+c.page+" UTC.")
			if c.warning != "" {
				p.wantWarning(c.warning)
			} else if out.Stderr != "" {
				p.Errorf("got the warning %q", out.Stderr)
			}
		}})
	}
	runPagerCases(t, cases)
}
