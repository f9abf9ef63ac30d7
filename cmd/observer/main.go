// Command observer is the Lambda function that records job history, continues long jobs and sends
// alerts. It only connects package observer to AWS.
package main

import (
	"fmt"
	"os"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/monitor/sample/wrapped"
)

func main() {
	limitMemory(os.Getenv)

	if name := os.Getenv("AWS_LAMBDA_FUNCTION_NAME"); installation.CanaryOf(name) != "" {
		lambda.Start(wrapped.Handler(name))
		return
	}
	client := wiring.Client()
	app, err := wiring.Load(client, nil)
	if data := os.Getenv(installation.ProbeVariable); data != "" && err == nil {
		p := probe{client: client, locks: app.Locks.Table(), data: data, bus: app.Bus, topics: sns.NewFromConfig(app.AWS)}
		lambda.Start(p.handle)
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "observer:", err)
		os.Exit(1)
	}
	o, err := observer.New(os.Getenv, app, client)
	if err != nil {
		fmt.Fprintln(os.Stderr, "observer:", err)
		os.Exit(1)
	}
	lambda.Start(o.Serve)
}
