package schema

import (
	"testing"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestReadCapsMemoryOfManagedInstances(t *testing.T) {
	s, err := Read([]byte(`
Resources:
  Report:
    Type: AWS::Serverless::Function
    Properties:
      MemorySize: 16384
      CapacityProviderConfig: {PerExecutionEnvironmentMaxConcurrency: 1}
      Events: {Hourly: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}
`))
	if got := s.Functions["Report"].MemoryMB; err != nil || got != job.MaxMemoryMB {
		t.Errorf("got %d MB and the error %v, want %d MB", got, err, job.MaxMemoryMB)
	}
}
