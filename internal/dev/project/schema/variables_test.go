package schema

import (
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
