//go:build runtimes

package runtimes

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestFakeRunRecordsRequests(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for _, c := range []struct{ scenario, env, want string }{
			{"pages", "", `^true\nfake true 6 - 0 {"n":5,`},
			{"pages", `CURSOR={"n":4}`, `^true\nfake true 2 `},
			{"items", "SKIP=be", `^a fake-a\n(. \S+\n){5}true\nfake true 0 be 0 {"after_item":"f"}$`},
			{"items", `CURSOR={"after_item":"b"} WAIT_AT=d WAIT_SECONDS=60`, `^c \S+\nd \S+\nfalse\nfake false 0 - 60 {"after_item":"c"}$`},
			{"waiting page", "WAIT_SECONDS=60", `^false\nfake false 1 - 60 `},
			{"second loop", `FAKE={"yieldAfter":4} RUNS=2`, `^false\ncaught .*only one loop.*\nfake true 6 `},
			{"commit after loop", `FAKE={"loopFinished":true}`, `^solotick: .*skips it.*\ndone\nfake true 1 `},
			{"tokens", `FAKE={"yieldAfter":4} RUNS=2`, `^list 0\n(. \S+\n){3}list 1\nlist 2\nd \S+\nfalse\nlist 2\ne \S+\nlist 3\nf \S+\ntrue\n`},
			{"segment", `FAKE={"partitions":4}`, `^((list .|. fake-.)\n){10}true\n`},
			{"shared", `FAKE={"partitions":4}`, `^((list .|. fake-.)\n){4,9}true\n`},
			{"tokens", `FAKE={"partitions":4}`, `^caught .*exactly one of partitioned.*\nfake false `},
			{"shared segment", `FAKE={"partitions":4}`, `^caught .*exactly one of partitioned.*\nfake false `},
			{"tokens", `FAKE={"partitions":4,"final":true}`, `^((list .|. fake-.)\n){10}true\n`},
			{"same cursor", "", "is repeated\nfake false 1 "},
			{"repeated key", "", "is repeated\nfake false 0 "},
			{"repeated token", "", "is repeated\nfake false 0 "},
			{"large page", "", "1000 items.*\nfake false 0 "},
			{"items", "SKIP=bcd", "it was not skipped.*\nfake false 0 bc "},
			{"checkpoint after loop", "", "RunRefused: .*\nfake true 6 "},
		} {
			if out, err := j.script(j.Context(), strings.Fields(c.env), c.scenario, "fake"); err != nil || !regexp.MustCompile(c.want).MatchString(out) {
				j.Errorf("%s %s: %v; printed:\n%s", c.scenario, c.env, err, out)
			}
		}
	})
}

func TestFakeRunRejectsTheSameRequestsAsTheWrapper(t *testing.T) {
	t.Parallel()
	put := func(id, value string) string {
		return fmt.Sprintf(`{"Put": {"TableName": "bills", "Item": {"id": {"S": %q}, "v": %s}}}`, id, value)
	}
	puts := func(n int) string {
		all := make([]string, n)
		for i := range all {
			all[i] = put(fmt.Sprint(i), `{"N": "1"}`)
		}
		return strings.Join(all, ",")
	}
	nested := func(depth int) string {
		return strings.Repeat(`{"L": [`, depth-1) + `{"S": ""}` + strings.Repeat(`]}`, depth-1)
	}
	var requests []string
	var want string
	add := func(result, cursor, writes string) {
		requests, want = append(requests, fmt.Sprintf("[%q, [%s]]", cursor, writes)), want+result
	}
	for _, value := range []string{
		`{"S": ""}`, `{"s": "a"}`, `{"N": "1", "S": null}`, `{"B": "AQ=="}`, `{"BOOL": false}`, `{"NULL": true}`, `{"M": {}}`, `{"L": []}`,
		`{"M": {"a": {"L": [{"NS": ["1"]}]}}}`, `{"SS": ["a"]}`, `{"BS": ["AQ=="]}`, nested(32),
	} {
		add("+", "c", put("a", value))
	}
	for _, value := range []string{
		`"a"`, `1`, `null`, `[]`, `{}`, `{"street": "a"}`, `{"N": 1}`, `{"S": "a", "N": "1"}`, `{"B": "a"}`, `{"BOOL": "true"}`, `{"M": []}`, `{"L": {}}`,
		`{"M": {"a": "b"}}`, `{"M": {"": {"S": "a"}}}`, `{"L": ["a"]}`, `{"NS": [1]}`, `{"SS": "a"}`, nested(33),
	} {
		add("-", "c", put("a", value))
	}
	const key = `"TableName": "bills", "Key": {"id": {"S": "a"}}`
	for _, writes := range []string{"", puts(99), `{"Delete": {` + key + `}, "Put": null}`} {
		add("+", "c", writes)
	}
	for _, writes := range []string{
		puts(100), `{}`, `7`, `{"Get": {` + key + `}}`, `{"Put": {` + key + `}}`, `{"Update": {` + key + `}}`, `{"ConditionCheck": {` + key + `}}`,
		`{"Delete": {` + key + `}, "Update": {` + key + `}}`, `{"Delete": {` + key + `, "ReturnValues": "ALL_OLD"}}`,
		`{"Delete": {` + key + `, "ConditionExpression": {}}}`, `{"Delete": {"Key": {"id": {"S": "a"}}}}`,
	} {
		add("-", "c", writes)
	}
	add("-", "", "")
	add("-", strings.Repeat("é", 257), "")
	add("+", strings.Repeat("é", 256), "")
	env := []string{"REQUESTS=[" + strings.Join(requests, ",") + "]", `FAKE={"maxCursor": 512}`}
	forEachClient(t, func(j *clientJob) {
		_, wrapper, _ := j.run("accepts", env...)
		fake, err := j.script(j.Context(), env, "accepts", "fake")
		if wrapper != want || !strings.HasPrefix(fake, want+"\n") {
			j.Errorf("%v\nwant:    %s\nwrapper: %s\nFakeRun: %s", err, want, wrapper, fake)
		}
	})
}
