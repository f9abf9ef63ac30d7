package cli

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestCommandInAlertShowsHistoryOfRemovedJob(t *testing.T) {
	w, account := newWorld(t), accounttest.New()
	w.want(exitOK, "run report --tick now")
	removed := alert.Record{Job: overdue.JobEntry{Name: "report"}}.Disappear()
	for i, command := range []string{"solotick --stack " + testStack, "solotick --region eu-central-1"} {
		topic := alert.Topic{Client: sns.NewFromConfig(account.Config()), ARN: "topic", Command: command, Table: testTable}
		if err := topic.Publish(t.Context(), []alert.Record{removed}); err != nil {
			t.Fatal(err)
		}
		_, args, _ := strings.Cut(account.Messages[i].Text, "Run: solotick ")
		w.want(exitOK, args, "completed")
	}
}

// A run's error about an invalid cursor names this command, without a reason.
func TestProgressAsksForMissingReason(t *testing.T) {
	inVirtualTime(t, testProgressAsksForMissingReason)
}

func testProgressAsksForMissingReason(t *testing.T) {
	b := stuckBilling(t)
	const command = "progress report --clear-cursor"
	b.want(exitCannotRun, command, "missing --reason")
	b.stdin = "\n"
	b.want(exitCannotRun, command, "missing --reason")
	b.stdin = "new cursor format\ny\n"
	b.want(exitOK, command, "row-a")
	b.want(exitOK, "history report", "new cursor format")
}

func TestRunWithoutTickSuggestsNoCursorEdit(t *testing.T) {
	inVirtualTime(t, testRunWithoutTickSuggestsNoCursorEdit)
}

func testRunWithoutTickSuggestsNoCursorEdit(t *testing.T) {
	skip := singleton.Skip(errors.New("no mailbox"))
	m := newMailing(t, time.Hour, 0, map[string]error{"a": skip, "b": skip})
	m.maxSkips = 1
	m.want(exitFailed, "run export", `item "b"`)
	m.omits("solotick progress")
}

func TestStatusPointsToWhyAfterFailure(t *testing.T) {
	inVirtualTime(t, testStatusPointsToWhyAfterFailure)
}

func testStatusPointsToWhyAfterFailure(t *testing.T) {
	skip := singleton.Skip(errors.New("no mailbox"))
	m := newMailing(t, time.Hour, 0, map[string]error{"a": skip, "b": skip})
	m.maxSkips = 1
	m.want(exitOK, "status export")
	m.omits("solotick why")
	m.want(exitFailed, "run export --tick "+m.at(0))
	delete(m.env, "SOLOTICK_STACK")
	m.want(exitOK, "status export --stack "+testStack, "\n  solotick --stack "+testStack+" why export\n")
	m.want(exitFailed, "--stack "+testStack+" why export", "--set-cursor", "--skip-item")
}
