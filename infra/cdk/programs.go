//go:build programs

// This file is never compiled. Its imports make `go mod tidy` and `go mod vendor` keep the
// dependencies of the executables that the constructs build.

package cdk

import (
	_ "github.com/solotick/solotick/cmd/observer"
	_ "github.com/solotick/solotick/cmd/solotick-wrapper"
)
