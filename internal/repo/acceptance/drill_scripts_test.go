//go:build drills

package acceptance

// These tests run the manual's scripts with the AWS CLI and jq. Use make test-drills.

import (
	"maps"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// futureToken exceeds the current Unix time in milliseconds.
const futureToken = 9e12

// A scriptTable is a lock table on an emulator.
type scriptTable struct {
	*testing.T
	endpoint string
	db       *dynamotest.DB // nil for another emulator
}

func newScriptTable(t *testing.T) scriptTable {
	t.Helper()
	db := dynamotest.New()
	if err := dynamotest.CreateTable(t.Context(), db.Client(), "solotick", "pk", "sk"); err != nil {
		t.Fatal(err)
	}

	server := httptest.NewServer(db)
	t.Cleanup(server.Close)
	return scriptTable{T: t, endpoint: server.URL, db: db}
}

func (s scriptTable) put(lock string, attributes lockkit.Item) {
	item := simulation.LockKey(lock)
	item["_type"] = attribute.String("LOCK")
	maps.Copy(item, attributes)
	if err := s.db.Put("solotick", item); err != nil {
		s.Fatal(err)
	}
}

func (s scriptTable) item(lock string) lockkit.Item {
	return s.db.Item("solotick", simulation.LockKey(lock))
}

func (s scriptTable) token(lock string) int64 {
	token, _ := attribute.Integer(s.item(lock)["fence"])
	return token
}

func (s scriptTable) run(script string) string {
	s.Helper()
	out, err := runAWSScript(s.T, s.endpoint, script)
	if err != nil {
		s.Fatal(err)
	}
	return strings.TrimSpace(out)
}

func TestDrillResetRejectsChangedLockAndInvalidTick(t *testing.T) {
	const failed = "ConditionalCheckFailed"
	held := lockkit.Item{"rvn": attribute.String("1")}
	paused := lockkit.Item{"paused": &types.AttributeValueMemberM{Value: lockkit.Item{"reason": attribute.String("incident")}}}
	for name, c := range map[string]struct {
		saved, later lockkit.Item
		last, want   string
	}{
		"heartbeat":     {saved: held, later: lockkit.Item{"rvn": attribute.String("2")}, want: failed},
		"first acquire": {later: held, want: failed},
		"pause":         {later: paused, want: failed},
		"resume":        {saved: paused, want: failed},
		"higher token":  {later: lockkit.Item{"fence": attribute.Number(futureToken)}, want: failed},
		"invalid tick":  {last: "LAST", want: "does not match format"},
		"future tick":   {last: utcText(time.Now().Add(time.Hour)), want: "future tick"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScriptTable(t)
			steps := readResetSteps(t, "report")
			s.put("report", c.saved)
			s.run(steps.save)
			s.put("report", c.later)
			before := s.item("report")

			if _, err := runAWSScript(t, s.endpoint, steps.overwriteWith(c.last)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if !reflect.DeepEqual(s.item("report"), before) {
				t.Error("the item has changed")
			}
		})
	}
}

func TestDrillResetKeepsHighTokenAndCopy(t *testing.T) {
	s := newScriptTable(t)
	steps := readResetSteps(t, "report")
	s.put("report", lockkit.Item{"_type": attribute.String("damaged"), "fence": attribute.Number(futureToken)})

	s.run(steps.save)
	s.run(steps.overwriteWith(""))
	if got := s.token("report"); got <= futureToken {
		t.Errorf("the token has fallen to %d", got)
	}

	if _, err := runAWSScript(t, s.endpoint, steps.save); err == nil {
		t.Error("a second attempt may overwrite the copy")
	}
	if got := s.run("jq -r .Item._type.S " + steps.file); got != "damaged" {
		t.Errorf("the copy has the type %q", got)
	}
}

func TestDrillRaiseChangesOnlyLowTokensOfLocks(t *testing.T) {
	const plain = `customer "o'neil" \ $HOME`
	s := newScriptTable(t)
	s.put(plain, lockkit.Item{"fence": attribute.Number(1)})
	s.put("high", lockkit.Item{"fence": attribute.Number(futureToken)})
	s.put("other", lockkit.Item{"_type": attribute.String("ORDER"), "fence": attribute.Number(1)})

	s.run(raiseScript(t) + " || true") // the manual announces a failed condition
	if s.token(plain) <= 1 {
		t.Error("a plain lock's token was not raised")
	}
	if s.token("high") != futureToken {
		t.Error("a high token has changed")
	}
	if s.token("other") != 1 {
		t.Error("another application's item has changed")
	}
}

func TestDrillReplaceTable(t *testing.T) {
	if os.Getenv("DYNAMODB_IMPLEMENTATION") != "ministack" {
		t.Fatal("this test needs an emulator with backups: run make test-drills")
	}
	s := scriptTable{T: t, endpoint: os.Getenv("DYNAMODB_ENDPOINT")}
	section := readSection(t, "repairs.md", "Replace the table")
	step := map[string]string{}
	for _, word := range []string{"list-backups", "create-backup", "delete-table", "restore-table-from-backup", "create-table", "update-time-to-live"} {
		step[word] = section.next(word, placeholders{"TABLE": "solotick"})
	}

	s.run(step["create-table"])
	s.run(step["update-time-to-live"])
	s.run(`aws dynamodb put-item --table-name solotick --item '{"pk": {"S": "saved"}, "sk": {"S": "LOCK"}}'`)
	s.run("aws dynamodb create-backup --table-name solotick --backup-name nightly")
	s.run(`aws dynamodb put-item --table-name solotick --item '{"pk": {"S": "later"}, "sk": {"S": "LOCK"}}'`)

	backup := s.run(step["list-backups"] + " | jq -r '.BackupSummaries[].BackupArn'")
	s.run(step["create-backup"])
	s.run(step["delete-table"])
	s.run(strings.Replace(step["restore-table-from-backup"], "BACKUP", backup, 1))
	s.run(step["update-time-to-live"])

	for query, want := range map[string]string{
		"scan --query 'Items[].pk.S'":                                       "saved",
		"list-backups --query 'length(BackupSummaries)'":                    "2",
		"describe-table --query Table.DeletionProtectionEnabled":            "True",
		"describe-time-to-live --query TimeToLiveDescription.AttributeName": "expires",

		"describe-continuous-backups --query '*.*.PointInTimeRecoveryStatus'": "ENABLED",
	} {
		if got := s.run("aws dynamodb " + query + " --table-name solotick --output text"); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}
