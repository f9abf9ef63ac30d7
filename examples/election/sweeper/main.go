// Command sweeper is a service whose replicas elect a leader. See docs/election.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

func main() {
	// A signal cancels ctx. RunAsLeader then waits for the handler and releases the lock.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		slog.Error("exiting", "error", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	cfg, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		return err
	}
	host, err := os.Hostname()
	if err != nil {
		return err
	}

	locks, err := lockkit.New(dynamodb.NewFromConfig(cfg), "locks",
		lockkit.WithHolderLabel(fmt.Sprintf("%s/%d", host, os.Getpid())),
		lockkit.WithPollInterval(time.Second),
	)
	if err != nil {
		return err
	}

	for {
		slog.Info("waiting to become the leader")
		err := locks.RunAsLeader(ctx, "sweeper", 10*time.Second, sweep)
		if ctx.Err() != nil {
			return nil
		}
		if _, permanent := errors.AsType[*lockkit.ElectionError](err); permanent {
			return err
		}

		// The lock is free. Pause, so that a healthy replica can get it first.
		slog.Error("handler failed", "error", err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(5 * time.Second):
		}
	}
}

// sweep runs on the leader. Its context is canceled by a signal, or if the lease is lost.
func sweep(ctx context.Context) error {
	lease, err := lockkit.LeaseFromContext(ctx)
	if err != nil {
		return err
	}

	for {
		// Read your data here, under the lock. The write commits only while this replica leads.
		err := lease.Write(ctx, types.TransactWriteItem{Put: &types.Put{
			TableName: aws.String("shop"),
			Item: map[string]types.AttributeValue{
				"pk": &types.AttributeValueMemberS{Value: "LAST_SWEEP"},
				"at": &types.AttributeValueMemberS{Value: time.Now().Format(time.RFC3339)},
			},
		}})
		if err != nil {
			return err
		}
		slog.Info("swept", "token", lease.Token())

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(2 * time.Second):
		}
	}
}
