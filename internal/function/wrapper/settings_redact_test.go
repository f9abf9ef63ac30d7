package wrapper

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/function/adopt"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/function/trigger"
)

func TestOnlyCheckQuotesInvalidValue(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 80)
	for _, c := range []struct{ name, value, checked, logged string }{
		{
			runapi.FenceVariable, "dynamodb,private",
			`invalid SOLOTICK_FENCE "dynamodb,private": unknown fence exemption "private": must be one of `,
			`invalid SOLOTICK_FENCE: unknown fence exemption: must be one of `,
		},
		{
			concurrency, "private",
			`invalid AWS_LAMBDA_MAX_CONCURRENCY "private": must be 1, `,
			`invalid AWS_LAMBDA_MAX_CONCURRENCY: must be 1, `,
		},
		{
			trigger.NameVariable, long + "\n",
			`invalid SOLOTICK_LOCK_NAME: job "` + long + `"…: Name has a control character`,
			`invalid SOLOTICK_LOCK_NAME: Name has a control character`,
		},
	} {
		errs, _ := Check(map[string]string{c.name: c.value})
		r := adopt.Runner{Logger: slog.New(slog.DiscardHandler), Invalid: errors.Join(errs...)}
		_, err := r.Run(t.Context(), adopt.Delivery{}, nil)
		if err == nil || !strings.HasPrefix(r.Invalid.Error(), c.checked) || !strings.HasPrefix(err.Error(), c.logged) {
			t.Errorf("%s: Check returned %q, and Run returned %q", c.name, r.Invalid, err)
		}
	}
}
