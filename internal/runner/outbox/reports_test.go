//go:build postgres

package outbox_test

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// These stories read the alerts, reports and prompts of an outbox, and follow their advice.

// untrue has the phrases that other loops print, and that are false for an outbox.
var untrue = regexp.MustCompile(`Later ticks wait|waiting for an earlier tick|new idempotency keys|different idempotency keys|its own idempotency keys|` +
	`page token|check the service|No run will|No later run will|such as sending emails|items were skipped`)

// wantText checks a report. It must name only a few rows.
func (s *stage) wantText(text string, phrases ...string) string {
	s.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			s.Errorf("missing %q in:\n%s", phrase, text)
		}
	}
	if found := untrue.FindString(text); found != "" {
		s.Errorf("found %q in:\n%s", found, text)
	}
	if n := strings.Count(text, "still pending: "); n > 3 {
		s.Errorf("%d rows are named in:\n%s", n, text)
	}
	return text
}

func (s *stage) wantOutput(command string, phrases ...string) string {
	s.Helper()
	return s.wantText(s.Shell(command).String(), phrases...)
}

func (s *stage) wantLastMessage(phrases ...string) {
	s.Helper()
	s.Pass(11 * time.Minute)
	messages := s.TakeMessages()
	if len(messages) == 0 {
		s.Fatal("no alert was sent")
	}
	s.wantText(messages[len(messages)-1].Text, phrases...)
}

// wantNoClose checks that why does not offer to close a tick, and that the command says how to give up a row instead.
func (s *stage) wantNoClose(tick string) {
	s.Helper()
	if why := s.wantOutput("why remind", s.giveUpWords(), "#give-up-a-row"); strings.Contains(why, "--close") {
		s.Errorf("why offers a closure:\n%s", why)
	}
	s.wantText(s.Want(2, "progress remind --close --reason test --yes --tick "+tick).String(), "cannot close", s.giveUpWords())
}

// closeAsAdvised runs the closure that why prints.
func (s *stage) closeAsAdvised() {
	s.Helper()
	why := s.wantOutput("why remind")
	command := regexp.MustCompile(`progress remind --close --tick \S+`).FindString(why)
	if command == "" {
		s.Fatalf("why offers no closure:\n%s", why)
	}
	s.wantText(s.Want(0, command+" --reason test --yes").String(), "gives up no row")
}

func (s *stage) giveUpWords() string {
	if _, isDynamo := s.store.(dynamoStore); isDynamo {
		return `end the row's pending state and remove its attribute "sending" in one UpdateItem`
	}
	return "update the row so that Pending no longer selects it"
}

// followRunbook does the steps of "Give up a row". On DynamoDB, it sends the request of that section's command.
func (s *stage) followRunbook(id string) {
	s.Helper()
	s.Want(0, "pause remind --reason test")
	s.Shell("stop remind --yes")
	defer s.Want(0, "resume remind")

	table, isDynamo := s.store.(dynamoStore)
	if !isDynamo {
		s.giveUp(id)
		return
	}

	command := readme.Block(s.T, "../../../docs/operations.md", "commands: give up a row")
	command = strings.NewReplacer("STATE", "phase", "CLAIM", "sending").Replace(command)
	flags := map[string]string{}
	for _, match := range regexp.MustCompile(`--([a-z-]+) '(.*?)'`).FindAllStringSubmatch(command, -1) {
		flags[match[1]] = match[2]
	}

	var values map[string]struct{ S string }
	in := &dynamodb.UpdateItemInput{
		TableName: new("mail"), Key: table.item(map[string]any{"id": id}),
		UpdateExpression: new(flags["update-expression"]), ConditionExpression: new(flags["condition-expression"]),
	}
	s.Must(json.Unmarshal([]byte(flags["expression-attribute-names"]), &in.ExpressionAttributeNames))
	s.Must(json.Unmarshal([]byte(flags["expression-attribute-values"]), &values))
	in.ExpressionAttributeValues = table.item(map[string]any{":ended": values[":ended"].S})

	_, err := table.db.UpdateItem(s.Context(), in)
	s.Must(err)
}

// wantGivenUp repairs the service, and checks that the job becomes healthy without another message.
func (s *stage) wantGivenUp(sent int) {
	s.Helper()
	s.hangs = 0
	s.answer(0, 0, nil)
	s.traffic(3, 0)
	s.wantSent(sent)
	s.wantHealthy()
	if open := s.OpenIncidents(); len(open) > 0 {
		s.Errorf("an incident is open: %v", open)
	}
}

// otherHandler replaces the outbox with another handler.
type otherHandler struct {
	store
	work func(context.Context, *solotick.Run) error
}

func (h otherHandler) sendDue(ctx context.Context, run *solotick.Run, _ *singletontest.Process, _ settings, _ sendFunc) error {
	return h.work(ctx, run)
}

func skipOneItem(ctx context.Context, run *solotick.Run) error {
	return solotick.Items(ctx, run, solotick.Loop[string]{
		ListPage: func(context.Context, string) ([]string, string, error) { return []string{"old"}, "", nil },
		Key:      func(key string) string { return key },
		Handle:   func(context.Context, string, string) error { return errInvalid },
	})
}

func TestPostgresAndDynamoReports(t *testing.T) {
	const frequent = simulation.FiveMinutes

	for name, c := range map[string]story{
		"give up a failing row": {schedule: frequent, play: func(s *stage) {
			s.answer(1, 1, errDown)
			s.traffic(1, 3)
			s.wantLastMessage("has sent 2 rows; 1 row is failing; it has tried every due row", s.giveUpWords())
			s.wantNoClose("01:55")
			s.wantOutput("status remind", "has sent 2 rows; 1 row is failing")
			s.wantOutput("progress remind --skip-item --reason test", "gives up no row", s.giveUpWords())
			s.wantOutput("progress remind --clear-cursor --reason test", "usual idempotency keys")

			s.followRunbook("1")
			s.wantGivenUp(2)
			s.wantOutput("why remind", "Nothing to do", "safe to purge")
		}},
		"give up a hanging row": {schedule: frequent, play: func(s *stage) {
			s.hangs = 2
			s.traffic(1, 3)
			s.Pass(30 * time.Minute)
			s.wantOutput("why remind", "has sent 1 row; more are due", `row "2"`, "give send a timeout", s.giveUpWords())

			s.followRunbook("2")
			s.wantGivenUp(2)
		}},
		"give up a skipped row": {schedule: frequent, play: func(s *stage) {
			s.answer(1, 1, errInvalid)
			s.traffic(1, 3)
			s.wantLastMessage("1 skipped row is still pending", s.giveUpWords())
			s.wantNoClose("01:55")
			s.wantOutput("run remind --skipped --tick 01:55", "usual idempotency keys")
			s.wantOutput("run remind --force --resend --tick 01:55", "usual idempotency keys")

			s.followRunbook("1")
			s.wantGivenUp(2)
		}},
		"skipping a tick gives up no row": {schedule: frequent, play: func(s *stage) {
			s.answer(1, 1, errDown)
			s.traffic(1, 3)
			s.wantOutput("progress remind --skip --reason test", "gives up no row", s.giveUpWords())
			s.wantOutput("progress remind --skip --reason test --yes", "gives up no row", s.giveUpWords())
			s.closeAsAdvised()

			s.answer(0, 0, nil)
			s.tick()
			s.wantSent(3)
			s.wantHealthy()
		}},
		"a repeated row is closed, and a pending row stays": {schedule: frequent, play: func(s *stage) {
			s.serve(func(id int) error {
				if s.calls == 1 {
					s.put("1", time.Now())
				}
				return map[int]error{2: errInvalid}[id]
			})
			s.traffic(1, 2)
			s.wantLastMessage("1 item was skipped", "1 skipped row is still pending", "--close")

			s.closeAsAdvised()
			s.wantNoClose("01:55")
		}},
		"the items of an earlier loop are closed": {schedule: frequent, play: func(s *stage) {
			outbox := s.store
			s.store = otherHandler{outbox, skipOneItem}
			s.traffic(3, 0)
			s.store = outbox
			s.tick()

			s.closeAsAdvised()
			s.wantHealthy()
		}},
		"the rows of a removed outbox are closed": {schedule: frequent, play: func(s *stage) {
			s.answer(1, 1, errInvalid)
			s.traffic(1, 2)
			s.store = otherHandler{s.store, func(context.Context, *solotick.Run) error { return nil }}
			s.tick()

			s.closeAsAdvised()
			s.wantHealthy()
		}},
		"the items of a final outbox's main handler need their retry": {schedule: frequent, main: skipOneItem, play: func(s *stage) {
			s.traffic(1, 2)
			s.wantSent(2)

			why := s.Shell("why remind").String()
			if !strings.Contains(why, "--skipped") || strings.Contains(why, "A retry would change nothing") {
				s.Errorf("why does not advise the retry:\n%s", why)
			}
		}},
		"counts of an outage": {schedule: frequent, play: func(s *stage) {
			s.answer(6, all, errDown)
			s.traffic(1, 30)
			s.wantLastMessage("has sent 5 rows; at least ", "more are due")
			s.wantOutput("why remind", "has sent 5 rows; at least ", "more are due", "also try the rows of later ticks")

			s.answer(0, 0, nil)
			s.wantLastMessage("recovered", "it has tried every due row")
			s.wantOutput("why remind", "safe to purge")
		}},
		"counts of skipped rows": {schedule: frequent, play: func(s *stage) {
			s.serve(func(id int) error { return map[bool]error{true: errInvalid}[id%8 > 0] })
			s.traffic(2, 32)
			s.wantLastMessage("at least 50 skipped rows are still pending")
			for _, command := range []string{"why remind", "status remind", "status"} {
				s.wantOutput(command, "t least 50 skipped rows are still pending")
			}
			s.wantText(s.Shell("run remind --skipped --tick 02:00 --yes").Stdout, "and 25 more", "why remind")

			s.answer(63, 63, errInvalid)
			s.tick()
			s.wantOutput("why remind", "1 skipped row is still pending", `"63"`)
		}},
		"a recovery counts only the pending rows": {schedule: frequent, play: func(s *stage) {
			s.answer(1, all, errInvalid)
			s.traffic(1, 70)
			s.wantLastMessage("failing")

			s.answer(1, 1, errInvalid)
			s.tick()
			s.wantLastMessage("recovered", "1 skipped row is still pending")
		}},
	} {
		t.Run(name, func(t *testing.T) { onBothStores(t, c.run) })
	}
}
