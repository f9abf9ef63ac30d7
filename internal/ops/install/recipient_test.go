package install

import (
	"errors"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestNewInstallationRequiresRecipient(t *testing.T) {
	for name, c := range map[string]struct {
		options Options
		want    error
	}{
		"no flag":     {Options{}, errNoRecipient},
		"empty flags": {Options{Settings: map[string]string{installation.AlertEmail: "", installation.AlertTopic: ""}}, errNoRecipient},
		"email":       {setting(installation.AlertEmail, "a@example.com"), nil},
		"topic":       {setting(installation.AlertTopic, topicA), nil},
		"verify only": {Options{VerifyOnly: true}, nil},
	} {
		withFake(t, func(f *fake) {
			if _, err := f.account.Plan(f.Context(), c.options); !errors.Is(err, c.want) {
				f.Errorf("%s: got %v, want %v", name, err, c.want)
			}
		})
	}
}

// A failed stack is deleted with its settings.
func TestRetryOfFailedInstallationRequiresRecipient(t *testing.T) {
	withFake(t, func(f *fake) {
		f.failDeploy = true
		if err := f.install(f.Context(), setting(installation.AlertEmail, "a@example.com")); err == nil {
			f.Fatal("the deployment did not fail")
		}

		if _, err := f.account.Plan(f.Context(), Options{}); !errors.Is(err, errNoRecipient) {
			f.Errorf("got %v, want errNoRecipient", err)
		}
	})
}

// The owner of such an installation has subscribed to its topic in another way.
func TestUpgradeRequiresNoRecipient(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.AlertEmail, "a@example.com")))
		f.check(f.install(f.Context(), setting(installation.AlertEmail, "")))

		f.check(f.install(f.Context(), Options{Version: "v1.0.0"}))
		f.wantInstalled(installation.AlertEmail, "")
	})
}
