package install

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestUpgradeKeepsEveryParameter(t *testing.T) {
	for _, value := range []string{"custom", ""} {
		withFake(t, func(f *fake) {
			f.check(f.install(f.Context(), Options{}))
			s := f.stacks[installation.Name]
			for i, p := range s.Parameters {
				if name := *p.ParameterKey; name != installation.LockAccess && name != installation.ExistingTable {
					s.Parameters[i].ParameterValue = &value
				}
			}
			p, err := f.account.Plan(f.Context(), Options{Version: "v1.0.0"})
			f.check(err)
			if want := values(s.Parameters); !maps.Equal(p.settings, want) {
				f.Errorf("got %v, want %v", p.settings, want)
			}
		})
	}
}

func TestUpgradeRejectsSettingsOfNewerCLI(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{}))
		s := f.stacks[installation.Name]
		s.Parameters = append(s.Parameters, types.Parameter{ParameterKey: new("Future"), ParameterValue: new("on")})
		if err := f.install(f.Context(), Options{}); !errors.Is(err, errDowngrade) || !strings.Contains(err.Error(), "Future=on") {
			f.Errorf("got %v, want errDowngrade with the setting", err)
		}
		f.check(f.install(f.Context(), Options{Downgrade: true}))
	})
}
