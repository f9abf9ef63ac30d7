//go:build compat

package compat

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/awsenv"
)

func TestMain(m *testing.M) {
	awsenv.Clear()
	m.Run()
}
