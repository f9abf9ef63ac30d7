package installation

import (
	"strings"
	"testing"
)

func TestParseCanaryRejectsNamesThatUsersChoose(t *testing.T) {
	own := CanaryName("0a1b2c3d", "python-arm64")
	if own != "solotick-canary-0a1b2c3d-python-arm64-4b6b9a8d" {
		t.Errorf("got %s: observers and commands of different releases must agree on the names", own)
	}
	for _, name := range []string{
		"", "report", "solotick-canary", "solotick-canary-", "solotick-canary-report", "solotick-canary-prod-report", "solotick-canary-0a1b2c3d-report-0a1b2c3d",
		own + "-copy", own + "2", "my-" + own, own[:len(own)-1], strings.ToUpper(own), strings.Replace(own, "python", "report", 1), CanaryName("", "report"),
	} {
		if id, part := ParseCanary(name); id != "" || part != "" {
			t.Errorf("%q belongs to canary %q as %q", name, id, part)
		}
	}
}

func FuzzParseCanary(f *testing.F) {
	for _, part := range []string{"long", "python-arm64", "", "-"} {
		f.Add("0a1b2c3d", part)
	}
	f.Fuzz(func(t *testing.T, id, part string) {
		if other, rest := ParseCanary(canaryPrefix + id + part); other != "" && CanaryName(other, rest) != canaryPrefix+id+part {
			t.Errorf("accepted %q", canaryPrefix+id+part)
		}
		if gotID, gotPart := ParseCanary(CanaryName(id, part)); id != "" && !strings.Contains(id, "-") && (gotID != id || gotPart != part) {
			t.Errorf("got %q and %q, want %q and %q", gotID, gotPart, id, part)
		}
	})
}
