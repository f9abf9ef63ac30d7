package dynamo_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

type attempt struct{ Result string }

// account omits parts of its stored row.
type account struct {
	Status  string `dynamodbav:"status"`
	Balance int
	Coupon  *string
	Tags    []string `dynamodbav:",stringset,omitempty"`
	Billing struct {
		Charges  int
		Note     string `dynamodbav:",omitempty"`
		Attempts []attempt
	}
}

var (
	declined = values{"Result": "declined", "Code": 51}
	paid     = values{"Result": "paid"}

	unpaidBilling = values{"Charges": 1, "Note": "overdue", "Card": "4242", "Attempts": []any{declined}}
	paidBilling   = values{"Charges": 2, "Card": "4242", "Attempts": []any{declined, paid}}
)

func pay(m *account) {
	m.Balance = 0
	m.Billing.Charges++
	m.Billing.Note = ""
	m.Billing.Attempts = append(m.Billing.Attempts, attempt{"paid"})
}

func simulateAccount(t *testing.T, scenario func(*shop[account])) {
	t.Helper()
	simulate(t, schema{}, func(m *account, _ time.Time) { m.Status = "sent" }, func(s *shop[account]) {
		s.put(with(active, values{"Balance": 10, "Billing": unpaidBilling}))
		scenario(s)
	})
}

func TestMarkKeepsWhatApplicationChangesDuringCall(t *testing.T) {
	refund := values{"Result": "refund"}
	billing := func(changes values) values { return values{"Billing": with(paidBilling, changes)} }

	for name, c := range map[string]struct{ change, want values }{
		"another attribute": {values{"Plan": "pro"}, values{"Plan": "pro"}},
		"an unused field":   {values{"Coupon": "half"}, values{"Coupon": "half"}},
		"the same":          {values{"Balance": 15}, values{"Balance": 15}},
		"removed":           {values{"Balance": nil}, values{"Balance": nil}},
		"another entry":     {values{"Billing.Card": "5555"}, billing(values{"Card": "5555"})},
		"a removed entry":   {values{"Billing.Card": nil}, billing(values{"Card": nil})},
		"the same entries":  {values{"Billing.Charges": 7, "Billing.Note": "called"}, billing(values{"Charges": 7, "Note": "called"})},
		"a removed map":     {values{"Billing": nil}, values{"Billing": nil}},
		"a longer list":     {values{"Billing.Attempts": []any{declined, refund}}, billing(values{"Attempts": []any{declined, refund, paid}})},
		"another list":      {values{"Billing.Attempts": []any{refund}}, billing(values{"Attempts": []any{refund}})},
	} {
		for _, losesResponse := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				simulateAccount(t, func(s *shop[account]) {
					s.send = func(_ context.Context, m *account) error {
						s.update("a", c.change)
						pay(m)
						return nil
					}
					if losesResponse {
						s.loseResponse(2, func() {})
					}
					s.must(s.run(tick))

					s.wantRow(active, values{"status": "sent", "Balance": 0, "Billing": paidBilling}, c.want)
					s.wantSkipped("")
				})
			})
		}
	}
}

// The mark's condition compares each value that it replaces.
func TestMarkReplacesNullAndSet(t *testing.T) {
	simulateAccount(t, func(s *shop[account]) {
		s.put(struct {
			account
			ID  string `dynamodbav:"id"`
			Due string `dynamodbav:"due"`
		}{account{Status: "active", Tags: []string{"z", "a"}}, "a", dueText})

		s.send = func(_ context.Context, m *account) error {
			m.Coupon = new("used")
			m.Tags = []string{"paid"}
			return nil
		}
		s.must(s.run(tick))

		s.wantRow(active, values{"status": "sent", "Coupon": "used", "Tags": []string{"paid"}, "Balance": 0, "Billing": values{"Attempts": nil, "Charges": 0}})
	})
}

func TestRowThatKeepsChangingFailsAlone(t *testing.T) {
	simulateAccount(t, func(s *shop[account]) {
		s.put(values{"id": "b", "status": "active", "due": tick.Add(time.Second)})
		s.send = func(_ context.Context, m *account) error {
			pay(m)
			return nil
		}
		visits := 0
		s.intercept(func(input any, next func() (any, error)) (any, error) {
			if _, ok := input.(*dynamodb.UpdateItemInput); ok {
				visits++
				s.update("a", values{"Billing.Visits": visits})
			}
			return next()
		})

		s.wantError(s.run(later), `changed before each attempt to mark it (item "a")`)
		if a, b := s.get("a"), s.get("b"); a["sending"] == nil || b["status"] != "sent" {
			s.T.Errorf("got the rows %v and %v", a, b)
		}
	})
}

func TestConflictWithTransactionRepeatsNoMessage(t *testing.T) {
	simulateBilling(t, func(s *shop[subscription]) {
		attempts := 0
		s.onUpdate(func(server dynamodb.HTTPClient, r *http.Request) (*http.Response, error) {
			attempts++
			if attempts != 2 {
				return server.Do(r)
			}
			body := io.NopCloser(strings.NewReader(`{"__type":"TransactionConflictException"}`))
			return &http.Response{StatusCode: http.StatusBadRequest, Body: body}, nil
		})
		s.must(s.run(tick))

		s.wantCalls(dueKey)
		s.wantRow(active, charged, renewed)
	})
}
