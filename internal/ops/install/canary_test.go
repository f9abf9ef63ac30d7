package install

import (
	"errors"
	"strings"
	"testing"

	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestDeleteCanaryDeletesOnlyACanarysStack(t *testing.T) {
	const temporary = `{"Description": "solotick: temporary samples"}`
	withFake(t, func(f *fake) {
		own, replaced := installation.CanaryName("0a1b2c3d", "stack"), installation.CanaryName("4e5f6a7b", "stack")
		for name, template := range map[string]string{own: temporary, replaced: `{"Description": "shop"}`, "solotick-canary-shop": temporary, probeStack: temporary} {
			f.create(name, template, nil)
			err := f.account.DeleteCanary(f.Context(), name)
			if kept := f.stacks[name] != nil; kept != (name != own) || errors.Is(err, errForeignStack) != kept {
				t.Errorf("%s: got %v, and the stack was kept: %t", name, err, kept)
			}
		}
		f.check(f.account.DeleteCanary(f.Context(), own))
	})
}

func TestInstalledReadsStoredSpellingOfDevel(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.TableKey, keyA)))
		s := f.stacks[installation.Name]
		s.Outputs = append(s.Outputs,
			stacktypes.Output{OutputKey: new(installation.LayerOutput), OutputValue: new("layer")},
			stacktypes.Output{OutputKey: new(installation.VersionOutput), OutputValue: new("v0.0.1-devel")},
		)
		got, err := f.account.Installed(f.Context())
		if want := objectKey("observer", nil); err != nil || got.Version != devel || got.ObserverKey != want {
			t.Errorf("got %+v and %v, want version %s and the key %s", got, err, devel, want)
		}
	})
}

func TestUninstallNamesALeftoverCanary(t *testing.T) {
	withFake(t, func(f *fake) {
		f.functions.Functions = []types.FunctionConfiguration{{
			FunctionName: new(installation.CanaryName("0a1b2c3d", "node-arm64")), Version: new("$LATEST"),
			Layers: []types.Layer{{Arn: new("arn:aws:lambda:eu-west-1:" + owner + ":layer:solotick:1")}},
		}}
		if err := f.account.Uninstall(f.Context(), nil); err == nil || !strings.Contains(err.Error(), "solotick check --canary") {
			t.Errorf("got %v, want the command that cleans up", err)
		}
	})
}
