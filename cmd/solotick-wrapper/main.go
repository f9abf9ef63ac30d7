// Command solotick-wrapper runs a Lambda function in any language under a lock. Set
// AWS_LAMBDA_EXEC_WRAPPER to its path so that Lambda starts it before the runtime.
package main

import (
	"os"

	"github.com/solotick/solotick/internal/function/wrapper"
)

func main() { os.Exit(wrapper.Main(os.Args[1:])) }
