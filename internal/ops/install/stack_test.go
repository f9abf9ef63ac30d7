package install

import (
	"errors"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestStaleReadsDoNotChangeTheResult(t *testing.T) {
	for _, stale := range []string{"s", "sssss", "cs", "scsss"} {
		withFake(t, func(f *fake) {
			f.stale = stale
			f.check(f.install(f.Context(), Options{Version: "v1.0.0"}))
			f.wantInstalled(installation.ExistingTable, "false")

			f.check(f.install(f.Context(), Options{Version: "v1.1.0"}))
			f.wantInstalled(installation.ExistingTable, "false")

			f.failDeploy = true
			if err := f.install(f.Context(), Options{Version: "v1.2.0"}); err == nil || !strings.Contains(err.Error(), "UPDATE_ROLLBACK_COMPLETE") {
				f.Errorf("%s: got %v for an update that was rolled back", stale, err)
			}
			f.failDeploy = false
			f.check(f.install(f.Context(), Options{Version: "v1.2.0"}))

			f.failDelete = true
			if err := f.uninstall(); err == nil || !strings.Contains(err.Error(), "DELETE_FAILED") {
				f.Errorf("%s: got %v for a failed deletion", stale, err)
			}
			f.failDelete = false
			if err := f.uninstall(); err != nil || len(f.stacks) > 0 {
				f.Errorf("%s: got %v and stacks %v, want no stacks", stale, err, f.stacks)
			}
		})
	}
}

func TestUpdateThatNeverAppearsIsAnError(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.LockAccess, "table")))
		f.stale, f.reads = strings.Repeat("s", 1000), 1000
		if err := f.install(f.Context(), Options{Version: "v1.0.0"}); !errors.Is(err, errNoResult) {
			f.Errorf("got %v, want errNoResult", err)
		}
	})
}

func TestFailedValidationPrintsCommandThatExplainsIt(t *testing.T) {
	for reason, wantCommand := range map[string]bool{
		"Validation failed with 1 error(s). Call DescribeEvents to retrieve the full list of issues.": true,
		"Access denied": false,
	} {
		for _, update := range []bool{false, true} {
			withFake(t, func(f *fake) {
				if update {
					f.check(f.install(f.Context(), Options{Version: "v1.0.0"}))
				}
				f.failDeploy, f.failReason = true, reason
				err := f.install(f.Context(), Options{Version: "v1.1.0"})
				if err == nil || !strings.Contains(err.Error(), reason) {
					f.Fatalf("got %v, want the reason %q", err, reason)
				}
				command := "aws cloudformation describe-events --stack-name " + *f.stacks[installation.Name].StackId + " --region eu-west-1"
				if strings.Contains(err.Error(), command) != wantCommand {
					f.Errorf("update %t: got %v\nwant %t for the command %s", update, err, wantCommand, command)
				}
			})
		}
	}
}
