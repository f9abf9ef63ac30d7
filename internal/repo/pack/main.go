// Command pack creates a zip file for Lambda: `pack FILE.zip BINARY...`. The output is
// reproducible, so unchanged binaries do not trigger a deployment.
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/solotick/solotick/internal/toolkit/lambdazip"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 2 {
		return errors.New("usage: pack FILE.zip BINARY [BINARY ...]")
	}
	packed, err := lambdazip.Pack(args[1:]...)
	if err != nil {
		return err
	}
	return os.WriteFile(args[0], packed, 0o644) //nolint:gosec // there is nothing secret in it
}
