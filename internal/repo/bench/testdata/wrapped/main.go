// Command wrapped is the function of command nothing with solotick.Wrap.
package main

import (
	"context"

	"github.com/aws/aws-lambda-go/lambda"

	"github.com/solotick/solotick"
)

func main() {
	lambda.Start(solotick.Wrap(func(context.Context) error { return nil }))
}
