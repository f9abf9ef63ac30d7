package lockotel_test

import (
	"context"
	"fmt"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/lockotel"
	"github.com/solotick/solotick/lockkit/locktest"
)

// Configure the OpenTelemetry SDK as usual. By default, the tracer reports to the global
// providers.
func ExampleNew() {
	ctx := context.Background()
	client := locktest.New().Client()
	if err := locktest.CreateTable(ctx, client, "shop", "pk", "sk"); err != nil {
		panic(err)
	}
	tracer, err := lockotel.New()
	if err != nil {
		panic(err)
	}
	locks, err := lockkit.New(client, "shop", lockkit.WithTracer(tracer))
	if err != nil {
		panic(err)
	}
	lease, err := locks.Acquire(ctx, "order-sweeper", 30*time.Second)
	if err != nil {
		panic(err)
	}
	fmt.Println("holds", lease.Name())
	_ = lease.Release(ctx)
	// Output: holds order-sweeper
}
