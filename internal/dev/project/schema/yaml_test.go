package schema

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestReadNamesNonBreakingSpace(t *testing.T) {
	const nbsp = "\u00a0"
	lines := []string{
		"Resources:",
		"  Job:",
		"    Type: AWS::Serverless::Function",
		"    Properties:",
		"      Events:",
		"        Hourly:",
		"          Type: Schedule",
		"          Properties:",
		"            Schedule: rate(1 hour)",
		"Description: Note:" + nbsp + "text may contain it",
		"Metadata: |\n  " + nbsp + "so may a block",
	}
	if s, err := Read([]byte(strings.Join(lines, "\n"))); err != nil || len(s.Jobs) != 1 {
		t.Fatalf("got %+v, %v", s, err)
	}
	for i, line := range lines[:9] {
		for _, changed := range []string{strings.ReplaceAll(line, " ", nbsp), strings.Replace(line, "  ", " "+nbsp, 1), strings.Replace(line, ": ", ":"+nbsp, 1)} {
			_, err := Read([]byte(strings.Join(slices.Replace(slices.Clone(lines), i, i+1, changed), "\n")))
			if got := fmt.Sprint(err); changed != line && (!strings.Contains(got, "U+00A0") || !strings.Contains(got, fmt.Sprintf("line %d:", i+1))) {
				t.Errorf("%q: got %v", changed, err)
			}
		}
	}
}
