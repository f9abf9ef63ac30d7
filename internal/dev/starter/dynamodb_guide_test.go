//go:build starter

package starter

import (
	"strings"
	"testing"
)

func TestLaterStepsWithDynamoDB(t *testing.T) {
	const work = "functions/bill/work.go"
	u, _ := newDeveloper(t)
	u.sh("solotick new bill --dynamodb due && cd bill && go test -vet=off ./...")

	u.subtest("synthesis", func(u *user) {
		u.setAlertEmail()
		u.wantFailure(synth, "set BILL_ROWS_TABLE")

		u.mustReplace("infra/main.go", `(Environment: map\[string\]string)\{\}`, `${1}{"BILL_ROWS_TABLE": "subscriptions"}`)
		u.sh(synth)
		if !strings.Contains(u.read("infra/cdk.out/bill.template.json"), "table/subscriptions/index/*") {
			u.Error("the job may not read the table's indexes")
		}
	})

	original := u.read(work)
	for name, call := range map[string]string{
		"error of send ignored": "_ = j.Send(ctx, m, key); return nil",
		"every error skipped":   "return solotick.Skip(j.Send(ctx, m, key))",
		"one key for all rows":  `return j.Send(ctx, m, "reminder")`,
	} {
		u.subtest(name, func(u *user) {
			u.save(work, original)
			u.mustReplace(work, `j\.Send\)`, "func(ctx context.Context, m *Message, key string) error { "+call+" })")
			u.wantFailure("go test -vet=off ./functions/bill", "want one key each")
		})
	}
}
