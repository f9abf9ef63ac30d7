package schema

import (
	"strconv"
	"strings"
	"testing"
)

func TestAlteredVariablesGetANote(t *testing.T) {
	const arn = "--env V=arn:aws:dynamodb:us-east-1:000000000000:table/Stock"
	for value, want := range map[string]string{
		`!GetAtt Stock.Arn`:       arn,
		`{Fn::GetAtt: Stock.Arn}`: arn,
		`!Sub "${Stock.Arn}"`:     arn,
		``:                        "--env V=VALUE",
		`!Ref Stock`:              "",
		`!Sub "${Stock}"`:         "",
		`!Ref AWS::NoValue`:       "",
		`""`:                      "",
	} {
		for _, parent := range []string{"", "\nGlobals:\n  Function:"} {
			s, err := Read([]byte(`
Resources:
  Stock: {Type: AWS::Serverless::SimpleTable}
  Job:
    Type: AWS::Serverless::Function
    Properties:
      Events: {Hourly: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}` + parent + `
      Environment:
        Variables:
          V: ` + value))
			got := strings.Join(s.Jobs["Job"].Notes, "\n")
			if err != nil || !strings.HasSuffix(got, want) || want == "" && got != "" {
				t.Errorf("%q under %q: got notes %q and error %v, want %q", value, parent, got, err, want)
			}
		}
	}
}

func TestReadPassesPeriodKeys(t *testing.T) {
	for value, passed := range map[string]bool{
		"2026-10-25T01": true, "2026-10-25": true, "2026-W43": true, "2026-10": true, "2026-Q4": true,
		"2026-6-1":      true, // the calendar's error then shows the typo
		"2026-10-25-db": false, "logs-2026-10": false, "1234-5678-9012": false,
	} {
		for _, written := range []string{value, strconv.Quote(value)} {
			s, err := Read([]byte(withVariable(written)))
			if err != nil {
				t.Fatal(err)
			}
			if got := s.Jobs["Job"].Settings["V"] == value; got != passed {
				t.Errorf("%s: passed is %t, want %t", written, got, passed)
			}
		}
	}
}
