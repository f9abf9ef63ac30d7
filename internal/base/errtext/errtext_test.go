package errtext

import (
	"math/rand/v2"
	"strings"
	"testing"
)

var plainCases = []struct{ text, want string }{
	{"", ""},
	{"disk full", "disk full"},
	{"RunError: RunRefused: singleton: page token is repeated", "page token is repeated"},
	{"RunRefused: singleton: page token is repeated", "page token is repeated"},
	{"RunError: RunRefused: invalid address", "invalid address"},
	{"no singleton: use a pool", "no singleton: use a pool"},
	{"upload: operation error S3: PutObject, api error AccessDenied: no", "upload: operation error S3: PutObject, api error AccessDenied: no"},
	{`singleton: job "a": lockkit: disk full`, `job "a": disk full`},
	{"the process was killed after 1m58s: singleton: the run is out of time; raise its timeout", "the process was killed after 1m58s: the run is out of time; raise its timeout"},
	{
		`the lock could not be acquired: lockkit: acquire "payouts" in table "solotick": context deadline exceeded: singleton: the run is out of time; ` +
			"last attempt: operation error DynamoDB: GetItem, https response error StatusCode: 500, RequestID: e33cc42d, InternalServerError: Internal server error.",
		`InternalServerError: Internal server error (DynamoDB GetItem; the lock could not be acquired: acquire "payouts" in table "solotick": context deadline exceeded: the run is out of time)`,
	},
	{
		`lockkit: acquire "a": operation error DynamoDB: UpdateItem, exceeded maximum number of attempts, 3, https response error StatusCode: 400, RequestID: , api error ThrottlingException: slow down`,
		`ThrottlingException: slow down (DynamoDB UpdateItem; acquire "a")`,
	},
}

func TestPlainStartsWithTheCause(t *testing.T) {
	for _, c := range plainCases {
		if got := Plain(c.text); got != c.want {
			t.Errorf("Plain(%q)\n got %q\nwant %q", c.text, got, c.want)
		}
	}
}

func TestPlainKeepsEveryOtherClause(t *testing.T) {
	const seed = 1
	random := rand.New(rand.NewPCG(seed, 0))
	parts := []string{"lockkit: ", "singleton: ", "CLAUSE: ", "CLAUSE; ", "CLAUSE\n", "operation error DynamoDB: GetItem, CLAUSE: "}
	for range 500 {
		var text string
		for range random.IntN(8) {
			text += parts[random.IntN(len(parts))]
		}
		got := Plain(text)
		if strings.Count(got, "CLAUSE") != strings.Count(text, "CLAUSE") || prefix.MatchString(got) {
			t.Fatalf("seed %d: Plain(%q) = %q", seed, text, got)
		}
	}
}

func FuzzPlain(f *testing.F) {
	for _, c := range plainCases {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Plain(text)
		ours := strings.Contains(text, "lockkit: ") || strings.Contains(text, "singleton: ") || strings.Contains(text, "RunRefused: ")
		if len(got) > len(text) || (!ours && got != text) {
			t.Errorf("Plain(%q) = %q", text, got)
		}
	})
}
