package schema

import (
	"fmt"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// scheduledReport returns a template whose function Report has additional properties.
func scheduledReport(properties string) []byte {
	return []byte(`
Resources:
  Report:
    Type: AWS::Serverless::Function
    Properties: {Events: {Hourly: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}, ` + properties + `}
`)
}

func TestReadAcceptsLargeMemorySize(t *testing.T) {
	for properties, wantWarning := range map[string]bool{
		"MemorySize: 10240": false,
		"MemorySize: 10241": true,
		"MemorySize: 32768, CapacityProviderConfig: {Arn: large}": false,
	} {
		s, err := Read(scheduledReport(properties))
		if err != nil {
			t.Fatal(err)
		}

		report := s.Jobs["Report"]
		if report.MemoryMB != job.MaxMemoryMB {
			t.Errorf("%s: got %d MB, want %d", properties, report.MemoryMB, job.MaxMemoryMB)
		}
		if strings.Contains(fmt.Sprint(report.Notes), "MemorySize") != wantWarning {
			t.Errorf("%s: got the notes %q, want a warning: %t", properties, report.Notes, wantWarning)
		}
	}
}

func TestReadRejectsMemorySizeAboveLambdasLimit(t *testing.T) {
	_, err := Read(scheduledReport("MemorySize: 32769"))
	if err == nil || !strings.Contains(err.Error(), "MemorySize 32769") {
		t.Errorf("got %v, want an error with the property and its value", err)
	}
}
