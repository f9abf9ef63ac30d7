package lockkit_test

import (
	"log/slog"
	"testing"

	"github.com/solotick/solotick/internal/repo/awsenv"
)

func TestMain(m *testing.M) {
	awsenv.ClearLocal()
	slog.SetDefault(slog.New(slog.DiscardHandler)) // most tests lose leases on purpose
	m.Run()
}
