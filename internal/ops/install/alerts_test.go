package install

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestOnlyObserverUsesAlertSource(t *testing.T) {
	want := map[string]string{
		"Policy":          `"ForAllValues:StringLike":{"events:source":["solotick"]},"Null":{"events:source":"false"}`,
		"ObserverRole":    `"ForAllValues:StringEquals":{"events:source":["solotick.alerts"]},"Null":{"events:source":"false"}`,
		"ObserverHistory": `"EventPattern":{"source":["solotick"]}`,
	}
	found := 0
	for id, r := range resources(t, sharedTemplate, nil) {
		if r.Type != "AWS::Events::Rule" && !strings.Contains(r.String(), "events:PutEvents") {
			continue
		}
		expected := false
		for prefix, text := range want {
			expected = expected || strings.HasPrefix(id, prefix) && strings.Contains(r.String(), text) && strings.Count(r.String(), "events:PutEvents") <= 1
		}
		if found++; !expected {
			t.Errorf("%s: %s", id, r)
		}
	}
	if found != len(want) {
		t.Errorf("found %d policies and rules, want %d", found, len(want))
	}
}

func TestValidateChecksAlertTag(t *testing.T) {
	for key, valid := range map[string]bool{"": true, "acme:owner team": true, "équipe": true, "team=a,b": false, "team\n": false, strings.Repeat("é", 128): true, strings.Repeat("k", 129): false} {
		if err := setting(installation.AlertTag, key).Validate(); (err == nil) != valid {
			t.Errorf("%q: got %v", key, err)
		}
	}
}
