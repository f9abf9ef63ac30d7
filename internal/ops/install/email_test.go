package install

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/installation"
)

// SNS sends a confirmation email only when CloudFormation creates the subscription.
func TestResultAsksToConfirmOnlyNewEmail(t *testing.T) {
	withFake(t, func(f *fake) {
		for _, step := range []struct {
			name          string
			options       Options
			confirm, hint bool
		}{
			{"first installation", setting(installation.AlertEmail, "a@example.com"), true, false},
			{"same address", setting(installation.AlertEmail, "a@example.com"), false, true},
			{"upgrade", Options{Version: "v9.0.0"}, false, true},
			{"new address", setting(installation.AlertEmail, "o'neil@example.com"), true, false},
			{"same address with a quote", Options{}, false, true},
			{"no address", setting(installation.AlertEmail, ""), false, false},
		} {
			step.options.Downgrade = true
			p, err := f.account.Plan(f.Context(), step.options)
			f.check(err)
			result, err := f.account.Apply(f.Context(), p, Code{version: step.options.Version})
			f.check(err)

			text := result.String()
			if strings.Contains(text, "you confirm") != step.confirm {
				f.Errorf("%s: want a request to confirm: %t, got %s", step.name, step.confirm, text)
			}
			address := shell.Quote(p.settings[installation.AlertEmail])
			command := "aws sns subscribe --region " + f.account.region + " --topic-arn alert-topic --protocol email --notification-endpoint " + address + "\n"
			if strings.Contains(text, command) != step.hint {
				f.Errorf("%s: want the command %q: %t, got %s", step.name, command, step.hint, text)
			}
		}
	})
}
