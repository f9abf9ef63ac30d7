// Command shop emulates the services that the sample jobs need for local runs. It places
// orders, serves the source and target for cache-refresh, and fakes SES and S3. solotick.flags
// tells `solotick up` to start it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions/orders"
)

func main() {
	port := flag.String("port", "7071", "the port in the jobs' variables; see local.env")
	flag.Parse()

	if err := run(context.Background(), *port); err != nil {
		fmt.Fprintln(os.Stderr, "shop:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, port string) error {
	s := orderGenerator{table: os.Getenv("SOLOTICK_ORDERS_TABLE"), client: dynamodb.New(dynamodb.Options{
		Region: os.Getenv("AWS_REGION"), BaseEndpoint: aws.String(os.Getenv("AWS_ENDPOINT_URL_DYNAMODB")),
		Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
	})}

	// Seed the orders before listening, because `solotick up` starts the jobs as soon as the
	// port is open.
	if err := errors.Join(s.fill(ctx), s.sell(ctx, time.Now())); err != nil {
		return err
	}

	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+port)
	if err != nil {
		return err
	}

	mux := http.NewServeMux()
	mux.Handle("/", newDocuments(time.Now))
	aws := &fakeAWS{out: os.Stdout}
	mux.Handle("/s3/", aws)
	mux.Handle("/ses/", aws)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()

	for next := time.NewTicker(refillInterval); ; {
		select {
		case err := <-ended:
			return err
		case <-next.C:
			if err := errors.Join(s.fill(ctx), s.sell(ctx, time.Now())); err != nil {
				fmt.Fprintln(os.Stderr, "shop:", err)
			}
		}
	}
}

const (
	refillInterval = 250 * time.Millisecond
	openOrders     = 9                // keeps an order-sweeper run short, but long enough to see in the web UI
	expiryAge      = 30 * time.Minute // age at which order-sweeper closes an order
	maxOrders      = 1000             // number of orders to keep

	saleInterval   = time.Minute   // interval between paid orders
	initialHistory = 2 * time.Hour // how far back the initial orders go
)

// orderGenerator fills the orders table with sample orders.
type orderGenerator struct {
	client *dynamodb.Client
	table  string
	placed int
	until  time.Time // time of the last paid order
}

// sell adds paid orders for the time since the last call. They appear in reports, digests and
// exports, but order-sweeper ignores them.
func (s *orderGenerator) sell(ctx context.Context, now time.Time) error {
	if s.table == "" {
		return nil
	}
	if s.until.IsZero() {
		s.until = now.Add(-initialHistory).Truncate(saleInterval)
	}
	for next := s.until.Add(saleInterval); !next.After(now); next = next.Add(saleInterval) {
		order := orders.New(fmt.Sprint("sale-", next.Unix()), next, 100*(1+next.Unix()/60%50))
		order[orders.AttrStatus] = orders.Text("paid")
		if _, err := s.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &s.table, Item: order}); err != nil {
			return fmt.Errorf("place an order in table %q: %w", s.table, err)
		}
		s.until = next
	}
	return nil
}

// fill adds expired orders for order-sweeper until the table has openOrders of them. It does
// nothing if no orders table is configured.
func (s *orderGenerator) fill(ctx context.Context) error {
	if s.table == "" {
		return nil
	}

	out, err := s.client.Query(ctx, &dynamodb.QueryInput{
		TableName: &s.table, IndexName: aws.String(orders.IndexByStatus), Select: types.SelectCount,
		KeyConditionExpression: aws.String("#status = :placed"), ExpressionAttributeNames: map[string]string{"#status": orders.AttrStatus},
		ExpressionAttributeValues: map[string]types.AttributeValue{":placed": orders.Text(orders.Placed)},
	})
	if err != nil {
		return fmt.Errorf("count the orders in table %q: %w", s.table, err)
	}

	for range openOrders - int(out.Count) {
		if err := s.place(ctx); err != nil {
			return err
		}
	}
	return nil
}

// place adds an order. It deletes the oldest order if there are more than maxOrders.
func (s *orderGenerator) place(ctx context.Context) error {
	name := func(n int) string { return fmt.Sprint("order-", n) }
	s.placed++
	if done := s.placed - maxOrders; done > 0 {
		if _, err := s.client.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: &s.table, Key: orders.Key(name(done))}); err != nil {
			return fmt.Errorf("delete an order from table %q: %w", s.table, err)
		}
	}
	_, err := s.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &s.table, Item: orders.New(name(s.placed), time.Now().Add(-expiryAge), 100)})
	if err != nil {
		return fmt.Errorf("place an order in table %q: %w", s.table, err)
	}
	return nil
}
