package lockenv

import "testing"

var isTestAtInit = IsTest()

func TestIsTestDuringInitialization(t *testing.T) {
	if !isTestAtInit {
		t.Error("IsTest is false in a test")
	}
}
