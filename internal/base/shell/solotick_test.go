package shell_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
)

func TestSolotickCommandSelectsItsJobs(t *testing.T) {
	shop := shell.Solotick{Stack: "shop", Profile: "on call", Region: "eu-west-1"}
	observer := shell.Solotick{Prefix: "solotick --stack shop", Region: "eu-west-1"}
	for _, c := range []struct {
		builder shell.Solotick
		args    []string
		want    string
	}{
		{shell.Solotick{}, []string{"status"}, "solotick status"},
		{shop, []string{"why", "export"}, "solotick --stack shop --profile 'on call' --region eu-west-1 why export"},
		{shop, []string{"run", "", "--due"}, "solotick --stack shop --profile 'on call' --region eu-west-1 run --due"},
		{shop, []string{"stop", "old", "--table", "locks"}, "solotick --profile 'on call' --region eu-west-1 stop old --table locks"},
		{shell.Solotick{Stack: "shop", Table: "locks"}, []string{"why", "a b"}, "solotick --table locks why 'a b'"},
		{shell.Solotick{}, []string{"run", "--table", "--force"}, "solotick run --force -- --table"},
		{shell.Solotick{ShortName: strings.ToLower}, []string{"run", "ARN", "--start-from", "OLD"}, "solotick run arn --start-from OLD"},
		{observer, []string{"why", "export"}, "solotick --stack shop --region eu-west-1 why export"},
		{observer, []string{"history", "export", "--table", "locks"}, "solotick --region eu-west-1 history export --table locks"},
		{shell.Solotick{Prefix: "solotick --region us-east-1", Region: "us-east-1"}, []string{"status"}, "solotick --region us-east-1 status"},
	} {
		if got := c.builder.Command(c.args...); got != c.want {
			t.Errorf("Command(%q) = %s, want %s", c.args, got, c.want)
		}
	}
}
