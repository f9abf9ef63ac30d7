// Command localdb serves an in-memory DynamoDB with the tables of docs/election.md.
package main

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

func main() {
	if err := serve(context.Background()); err != nil {
		slog.Error("exiting", "error", err)
		os.Exit(1)
	}
}

func serve(ctx context.Context) error {
	db := dynamotest.New()
	err := errors.Join(
		dynamotest.CreateTable(ctx, db.Client(), "locks", "pk", "sk"),
		dynamotest.CreateTable(ctx, db.Client(), "shop", "pk", ""),
	)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:8000")
	if err != nil {
		return err
	}
	slog.Info("serving DynamoDB; press Ctrl-C to stop", "address", listener.Addr())
	return http.Serve(listener, db)
}
