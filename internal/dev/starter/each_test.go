//go:build starter

package starter

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/readme"
)

// An eachMistake is an edit of the handler of the kind each, and the generated test or subtests that must then fail.
type eachMistake struct {
	name, pattern, replacement string
	test, symptom              string
}

const plainLoop = `
func plainLoop(ctx context.Context, run *solotick.Run, loop solotick.Loop[string]) error {
	ids, _, err := loop.List(ctx, "")
	for _, id := range ids {
		if id != "10" && err == nil { // that user has no address
			err = loop.Handle(ctx, id, run.Tick.String()+id)
		}
	}
	return err
}`

func eachMistakes() []eachMistake {
	const (
		crash, list, local = "TestACrashAtEachRequest", "TestListHasEveryUser", "TestLocalRunSendsNothing"
		failedQueries      = crash + "/request-lost"
		lost, repeated     = "sent to [", "a fault may repeat only one"
		always             = "fails without any injected fault"
	)
	return []eachMistake{
		{"failed send ignored", `return (send\(.*)`, "_ = ${1}\nreturn nil", crash, lost},
		{"failed list ignored", `> 0, err`, "> 0, nil", failedQueries, lost},
		{"failed query ignored", `return err\n`, "return nil\n", failedQueries, lost},
		{"plain loop", `(?s)solotick\.Items\((.*)`, "plainLoop(${1}" + plainLoop, crash, repeated},
		{"cursor ignored", `Text\(after\)`, `Text("")`, crash, always},
		{"no order", ` ORDER BY id`, "", crash, always},
		{"numbers sorted as text", `ORDER BY id`, "ORDER BY id::text", crash, always},
		{"key without the tick", `address, idempotencyKey\)`, "address, id)", crash, repeated},
		{"only the first page", `len\(ids\) > 0`, "false", list, "sent 100 messages"},
		{"page smaller than expected", `(?s)LIMIT 100(.*)> 0`, "LIMIT 50${1}== 100", list, "sent 50 messages"},
		{"no guard", `postgres\.GuardSend\(pool, j\.Send\)`, "j.Send; _ = postgres.GuardSend[string]", local, "wrap the sender"},
	}
}

// plantMistakesInEach follows the guide for the kind each. To save time, it runs only one test for each mistake.
func (u *user) plantMistakesInEach() {
	u.sh(readme.Block(u, postgresPage, "commands: each"))
	u.Cleanup(func() {
		u.removeAll("functions/digest", "jobs/digest.go", "jobs/digest_test.go", schemaDir+"/sample_each.sql", seedDir+"/sample_each.sql")
	})

	u.sh("go test -vet=off ./functions/digest")
	if out := u.sh("solotick invoke digest 2>&1"); strings.Count(out, "would send") != 2 || !strings.Contains(out, "bob@example.com") {
		u.Error("want a logged message for both users")
	}

	var edited []variant
	for _, m := range eachMistakes() {
		edited = append(edited, variant{job: "digest", file: "work.go", pattern: m.pattern, replacement: m.replacement})
	}
	binary := u.linkVariants("shop", edited)

	for i, m := range eachMistakes() {
		u.subtest(m.name, func(u *user) {
			u.Parallel()
			u.dir = filepath.Join(u.dir, edited[i].dir(i))
			u.wantFailure(shell.Line(binary, "-test.failfast", fmt.Sprintf("-test.run=^Test%d_%s", i, m.test)), m.symptom)
		})
	}
}
