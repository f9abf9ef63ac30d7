// Command solotick-wrapper makes a singleton job of a function in any language. Lambda
// starts it in front of the function's runtime where AWS_LAMBDA_EXEC_WRAPPER names it.
package main

import (
	"os"

	"github.com/solotick/solotick/internal/deployed/wrapper"
)

func main() { os.Exit(wrapper.Main(os.Args[1:])) }
