package lockenv

import (
	"strings"
	"testing"
)

var isTestAtInit = IsTest()

func TestIsTestDuringInitialization(t *testing.T) {
	if !isTestAtInit {
		t.Error("IsTest is false in a test")
	}
}

func TestIsTestCommand(t *testing.T) {
	for command, want := range map[string]bool{
		"./billing.test":                true,
		"./debug -test.run TestBilling": true,
		"/var/task/bootstrap":           false,
		"./bootstrap shop.test":         false,
		"":                              false,
	} {
		if got := isTestCommand(strings.Fields(command)); got != want {
			t.Errorf("%q: got %t, want %t", command, got, want)
		}
	}
}
