package lockkit_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestReceiptIgnoresRepeatAfterAnotherRequest(t *testing.T) {
	inShop(t, func(s receiptShop) {
		s.credit(creditRequest{Customer: "ada", ID: "A", Amount: 5})
		s.credit(creditRequest{Customer: "ada", ID: "B", Amount: 7})
		s.credit(creditRequest{Customer: "ada", ID: "A", Amount: 5})

		s.wantBalance("ada", 12)
	})
}

func TestReceiptBelongsToOneCustomer(t *testing.T) {
	inShop(t, func(s receiptShop) {
		for _, req := range []creditRequest{
			{Customer: "ada", ID: "1#2", Amount: 5},
			{Customer: "bob", ID: "1#2", Amount: 7},
			{Customer: "ada#1", ID: "2", Amount: 9},
		} {
			s.credit(req)
			s.wantBalance(req.Customer, req.Amount)
		}
	})
}

func TestReceiptAllowsRetryAfterLostLease(t *testing.T) {
	inShop(t, func(s receiptShop) {
		req := creditRequest{Customer: "ada", ID: "A", Amount: 5}
		s.creditAfterTakeover(req)
		s.wantBalance("ada", 0)

		s.credit(req)
		s.wantBalance("ada", 5)

		s.creditAfterTakeover(req) // now the receipt's condition fails too
		s.wantBalance("ada", 5)
	})
}

func TestReceiptRejectsWritesThatCouldLookRepeated(t *testing.T) {
	inShop(t, func(s receiptShop) {
		lease := s.acquire("ada")
		defer lease.Release(s.Context())

		put := &types.Put{TableName: new("shop"), Item: balanceKey("ada")}
		if _, err := writeOnce(s.Context(), lease, "", put); err == nil {
			s.Error("an empty request ID was accepted")
		}

		put.ConditionExpression = new("attribute_exists(balance)")
		if _, err := writeOnce(s.Context(), lease, "A", put); err == nil {
			s.Error("a put with a condition was accepted")
		}
	})
}

// receiptShop runs the lock guide's sample for repeated requests.
type receiptShop struct {
	*testing.T
	db *dynamodb.Client
}

func inShop(t *testing.T, test func(receiptShop)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := receiptShop{T: t, db: locktest.New().Client()}
		s.must(locktest.CreateTable(t.Context(), s.db, "locks", "pk", "sk"))
		s.must(locktest.CreateTable(t.Context(), s.db, "shop", "pk", ""))
		test(s)
	})
}

func (s receiptShop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s receiptShop) acquire(customer string) *lockkit.Lease {
	s.Helper()
	locks, err := lockkit.New(s.db, "locks")
	s.must(err)

	lease, err := locks.Acquire(s.Context(), "customer/"+customer, 10*time.Second)
	s.must(err)
	return lease
}

// credit sends a request, which must return the stored balance.
func (s receiptShop) credit(req creditRequest) {
	s.Helper()
	lease := s.acquire(req.Customer)
	defer lease.Release(s.Context())

	balance, err := creditOnce(s.Context(), s.db, lease, req)
	s.must(err)
	s.wantBalance(req.Customer, balance)
}

// creditAfterTakeover sends a request from a holder that has not yet noticed a takeover.
func (s receiptShop) creditAfterTakeover(req creditRequest) {
	s.Helper()
	lease := s.acquire(req.Customer)
	defer lease.Release(s.Context())
	_, err := locktest.SimulateHolder(s.Context(), s.db, "locks", lease.Name(), time.Second, "successor")
	s.must(err)

	if _, err := creditOnce(s.Context(), s.db, lease, req); !errors.Is(err, lockkit.ErrLeaseLost) {
		s.Errorf("got %v, want ErrLeaseLost", err)
	}
}

func (s receiptShop) wantBalance(customer string, want int) {
	s.Helper()
	got, err := readBalance(s.Context(), s.db, customer)
	s.must(err)
	if got != want {
		s.Errorf("the stored balance of %s is %d, want %d", customer, got, want)
	}
}
