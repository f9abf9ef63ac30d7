// Command plain sends the requests of one tick of examples/go-job/refill with the SDK alone. It is
// the baseline of the cold tick benchmark, which fails if the two functions' requests differ.
//
// It has all of the job's optimizations. It loads the root certificates during initialization, reads
// no shared configuration, reuses connections, and publishes "run started" while it works.
package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/solotick/solotick/internal/base/httpclient"
)

func main() {
	keys := credentials.NewStaticCredentialsProvider(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN"))
	cfg, err := config.LoadDefaultConfig(context.Background(), config.WithCredentialsProvider(keys),
		config.WithSharedConfigFiles([]string{}), config.WithSharedCredentialsFiles([]string{}))
	if err != nil {
		fmt.Fprintln(os.Stderr, "load AWS configuration:", err)
		os.Exit(1)
	}
	cfg.APIOptions = append(cfg.APIOptions, httpclient.PlainBodies)

	db := dynamodb.NewFromConfig(cfg, func(o *dynamodb.Options) { o.DisableValidateResponseChecksum = true })
	bus := eventbridge.NewFromConfig(cfg)
	_, _ = x509.SystemCertPool() // the TLS handshake reports any error

	lambda.Start(func(ctx context.Context, event struct{ Time time.Time }) error {
		r := newRun(ctx, db, bus, event.Time)
		if err := r.acquire(ctx); err != nil {
			return err
		}

		started := make(chan error, 1)
		go func() { started <- r.publishStart(ctx) }()

		return errors.Join(r.commit(ctx), r.release(ctx), r.publishEnd(ctx), <-started)
	})
}
