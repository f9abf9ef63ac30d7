package adopt

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wiring"
)

func TestInvalidSettingsFailListedInput(t *testing.T) {
	const input = `{"report": "daily"}`
	for _, settings := range []string{`{"lease": "20 seconds"}`, `{"lease": "1ms"}`, `{"finishWithin": "1h", "partitions": 2}`} {
		variables := map[string]string{describe.Spec: settings, trigger.InputsVariable: "[" + input + "]"}
		r := Runner{Logger: slog.New(slog.DiscardHandler)}
		r.Config, r.Invalid = trigger.Load(func(name string) string { return variables[name] })
		listed := r.Receive(t.Context(), []byte(input), 0)
		if _, err := r.Run(t.Context(), listed, nil); listed.Guarantee == trigger.Unlocked || err == nil || !errors.Is(err, r.Invalid) {
			t.Errorf("%s: the listed input is %s, with error %v", settings, listed.Guarantee, err)
		}
		if other := r.Receive(t.Context(), []byte(`{"path": "/"}`), 0); other.Guarantee != trigger.Unlocked {
			t.Errorf("%s: another event is %s", settings, other.Guarantee)
		}
	}
}

func TestMalformedInputsFailOnlyTheirEvents(t *testing.T) {
	r := Runner{Logger: slog.New(slog.DiscardHandler)}
	r.Config, r.Invalid = trigger.Load(func(name string) string {
		return map[string]string{trigger.InputsVariable: `{'report': 'daily'}`}[name]
	})
	listed := r.Receive(t.Context(), []byte(`{"report": "daily"}`), 0)
	if _, err := r.Run(t.Context(), listed, nil); listed.Guarantee == trigger.Unlocked || err == nil || !errors.Is(err, r.Invalid) {
		t.Errorf("the listed input is %s, with error %v", listed.Guarantee, err)
	}
	if other := r.Receive(t.Context(), []byte(`{"path": "/"}`), 0); other.Guarantee != trigger.Unlocked {
		t.Errorf("another event is %s", other.Guarantee)
	}
}

func TestInvalidSettingsQuoteOnlySpec(t *testing.T) {
	const value = "\"private\n"
	names := []string{
		describe.Spec, describe.Final, trigger.InputsVariable, trigger.NameVariable, trigger.PartitionedVariable, trigger.TableVariable, busVariable,
		"SOLOTICK_LOCK_PARTITION_KEY", "SOLOTICK_LOCK_SORT_KEY", "SOLOTICK_LOCK_TTL_ATTRIBUTE", "AWS_REGION",
	}
	for _, name := range names {
		var log strings.Builder
		errs, _ := Check(map[string]string{name: value})
		r := Runner{Logger: slog.New(slog.NewTextHandler(&log, nil)), Invalid: errors.Join(errs...)}
		r.Receive(t.Context(), []byte(`{"path": "/"}`), 0)
		_, err := r.Run(t.Context(), r.Receive(t.Context(), []byte(`{"tick": "2025-12-01T02:00:00Z"}`), 0), nil)
		if text := log.String() + err.Error(); strings.Count(text, name) < 3 || strings.Contains(text, "private") != (name == describe.Spec) {
			t.Errorf("%s: got %s", name, text)
		}
	}
}

func TestInvalidSettingsOmitValueOfLowerCaseVariable(t *testing.T) {
	var table string
	variables := map[string]string{"ordersTable": "private value"}
	invalid := wiring.CheckOwn(variables, []wiring.Variable{wiring.Table("ordersTable", "with the orders", &table)})
	r := Runner{Logger: slog.New(slog.DiscardHandler), Variables: variables, Invalid: invalid}
	_, err := r.Run(t.Context(), r.Receive(t.Context(), []byte(`{"tick": "2025-12-01T02:00:00Z"}`), 0), nil)
	if err == nil || !strings.Contains(err.Error(), "invalid ordersTable") || strings.Contains(err.Error(), "private") {
		t.Errorf("got %v, want the variable's name without its value", err)
	}
}
