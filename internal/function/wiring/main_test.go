package wiring

import (
	"os"
	"testing"

	"github.com/solotick/solotick/internal/repo/awsenv"
)

func TestMain(m *testing.M) {
	awsenv.Clear()
	os.Exit(m.Run())
}
