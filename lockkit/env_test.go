package lockkit_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// processFromEnv is like process, but calls NewFromEnv.
func (w *world) processFromEnv(opts ...lockkit.Option) *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.NewFromEnv(w.client, opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}

func TestNewFromEnvReadsVariables(t *testing.T) {
	t.Setenv("SOLOTICK_LOCK_TABLE", "shop")
	t.Setenv("SOLOTICK_LOCK_PARTITION_KEY", "id")
	t.Setenv("SOLOTICK_LOCK_SORT_KEY", "none")
	t.Setenv("SOLOTICK_LOCK_TTL_ATTRIBUTE", "expires")
	t.Setenv("AWS_LAMBDA_LOG_STREAM_NAME", "stream")

	inWorld(t, func(w *world) {
		locks := w.processFromEnv()
		key, err := locks.Key(name)
		if err != nil {
			w.t.Fatal(err)
		}

		got := slices.AppendSeq([]string{locks.Table(), locks.TTLAttribute(), locks.HolderLabel()}, maps.Keys(key))
		if want := []string{"shop", "expires", "stream", "id"}; !slices.Equal(got, want) {
			w.t.Errorf("table, TTL attribute, label and keys = %q, want %q", got, want)
		}
		if got := w.processFromEnv(lockkit.WithHolderLabel("pod")).HolderLabel(); got != "pod" {
			w.t.Errorf("label = %q, want the option's", got)
		}
	})
}

func TestNewFromEnvRejectsInvalidTable(t *testing.T) {
	for value, want := range map[string]string{"": "SOLOTICK_LOCK_TABLE", "my locks": `"my locks"`} {
		t.Setenv("SOLOTICK_LOCK_TABLE", value)
		_, err := lockkit.NewFromEnv(locktest.New().Client())
		if err == nil {
			t.Fatalf("the table %q was accepted", value)
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error lacks %s: %v", want, err)
		}
	}
}
