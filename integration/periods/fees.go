package periods

import (
	"fmt"
	"maps"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// Fees has the tables of the monthly recipe.
type Fees struct {
	t         *testing.T
	db        *dynamodb.Client
	customers []customer
	price     int
	want      map[string]string // cents by customer and month
}

type customer struct{ id, firstMonth, lastMonth string }

// NewFees creates enough customers that three months need two pages. One customer joins during the missed
// ticks of [Months], and one leaves.
func NewFees(t *testing.T, db *dynamodb.Client) *Fees {
	t.Helper()
	for table, sortKey := range map[string]string{"customers": "", "fees": "month"} {
		if err := dynamotest.CreateTable(t.Context(), db, table, "id", sortKey); err != nil {
			t.Fatal(err)
		}
	}

	f := &Fees{t: t, db: db, want: map[string]string{}}
	f.customers = []customer{{id: "joins", firstMonth: "2024-02"}, {id: "leaves", firstMonth: "2020-01", lastMonth: "2023-12"}}
	for i := range 34 {
		f.customers = append(f.customers, customer{id: strconv.Itoa(i), firstMonth: "2020-01"})
	}
	f.raisePrice()
	return f
}

func (f *Fees) raisePrice() {
	f.price += 100
	for _, c := range f.customers {
		f.put(f.item(c))
	}
}

// Corrupt replaces an attribute of the customer "joins" with a string. It returns a function that undoes that.
func (f *Fees) Corrupt(attribute, value string) (repair func()) {
	item := f.item(f.customers[0])
	item[attribute] = &types.AttributeValueMemberS{Value: value}
	f.put(item)
	return func() { f.put(f.item(f.customers[0])) }
}

func (f *Fees) item(c customer) lockkit.Item {
	item := lockkit.Item{
		"id":         &types.AttributeValueMemberS{Value: c.id},
		"price":      &types.AttributeValueMemberN{Value: strconv.Itoa(f.price)},
		"firstMonth": &types.AttributeValueMemberS{Value: c.firstMonth},
	}
	if c.lastMonth != "" {
		item["lastMonth"] = &types.AttributeValueMemberS{Value: c.lastMonth}
	}
	return item
}

func (f *Fees) put(item lockkit.Item) {
	if _, err := f.db.PutItem(f.t.Context(), &dynamodb.PutItemInput{TableName: new("customers"), Item: item}); err != nil {
		f.t.Fatal(err)
	}
}

// Check verifies that each customer has one fee for each subscribed month. It then raises the price, so that
// the next check detects an overwritten fee.
func (f *Fees) Check(months []string, _ int) error {
	for _, c := range f.customers {
		for _, month := range months {
			key := c.id + "/" + month
			hasLeft := c.lastMonth != "" && month > c.lastMonth
			if month >= c.firstMonth && !hasLeft && f.want[key] == "" {
				f.want[key] = strconv.Itoa(f.price)
			}
		}
	}

	found, err := f.db.Scan(f.t.Context(), &dynamodb.ScanInput{TableName: new("fees")})
	if err != nil {
		return err
	}
	got := map[string]string{}
	for _, fee := range found.Items {
		got[text(fee["id"])+"/"+text(fee["month"])] = text(fee["cents"])
	}
	if !maps.Equal(got, f.want) {
		return fmt.Errorf("billed %v, want %v", got, f.want)
	}

	f.raisePrice()
	return nil
}

func text(attribute types.AttributeValue) string {
	switch a := attribute.(type) {
	case *types.AttributeValueMemberS:
		return a.Value
	case *types.AttributeValueMemberN:
		return a.Value
	default:
		return ""
	}
}
