package invoke

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/slow"
)

func TestCrashesWarnsOfPartitionsLastAndKeepsResult(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	o, response := ordersOptions(t, "increment", 2)
	if ok, err := Crashes(t.Context(), o, noQuestion); !ok || err != nil {
		t.Errorf("got %v, %v", ok, err)
	}
	_, last, _ := strings.Cut(response.String(), "recovered\nWarning: ")
	if strings.Count(last, "\n") != 1 {
		t.Errorf("the last line is not a warning:\n%s", response)
	}
}

func TestComparisonFindsLostAndRepeatedWork(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, c := range []struct {
		mode           string
		partitions     int
		loses, repeats bool
	}{
		{mode: "increment", partitions: 4, repeats: true},
		{mode: "increment, final", partitions: 2, repeats: true},
		{mode: "total", partitions: 2, repeats: true},
		{mode: "increment, segment, owns", partitions: 4, loses: true},
		{mode: "increment, segment, owns, subtotals", partitions: 2, loses: true},
		{mode: "delete, segment, owns", partitions: 4, loses: true},
		{mode: "mail, segment", partitions: 4, loses: true},

		// These jobs are correct.
		{mode: "increment, segment", partitions: 4},
		{mode: "increment, owns", partitions: 4},
		{mode: "increment, segment, short pages", partitions: 4},
		{mode: "increment, segment, count pages", partitions: 4},
		{mode: "segment, total", partitions: 4},
		{mode: "segment, subtotals", partitions: 4},
		{mode: "stage, segment", partitions: 4},
		{mode: "stage, segment, final, publish", partitions: 2},
		{mode: "mail, segment, partitioned", partitions: 4},
		{mode: "mail", partitions: 4},
	} {
		t.Run(c.mode, func(t *testing.T) {
			t.Parallel()
			o, _ := ordersOptions(t, c.mode, c.partitions)
			input, all := baselineOf(t, o)
			one, err := o.runOnePartition(t.Context(), input, time.Hour)
			if err != nil {
				t.Fatal(err)
			}

			got := comparison{partitions: c.partitions, all: all, one: one}
			if got.losesWork() != c.loses {
				t.Errorf("losesWork = %v: %s", !c.loses, got)
			}
			if got.repeatsWork() != c.repeats {
				t.Errorf("repeatsWork = %v: %s", !c.repeats, got)
			}
			if c.loses || c.repeats || c.mode == "stage, segment" {
				golden.Text(t, got.String())
			}
		})
	}
}

// baselineOf runs a repeatable job once.
func baselineOf(t *testing.T, o Options) (input []byte, all baseline) {
	t.Helper()
	input, err := o.input()
	if err != nil {
		t.Fatal(err)
	}
	first, err := o.runWithoutCrash(t.Context(), input)
	if err != nil {
		t.Fatal(err)
	}
	return input, baseline{trial: first, keys: keyAttributes(o.Tables), repeatable: true}
}

const expectsSubtotals = "segment, subtotals, final expects two, "

func TestComparisonGivesUpAtWaitOrError(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"waits", "fails"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			o, response := ordersOptions(t, expectsSubtotals+mode, 2)
			input, all := baselineOf(t, o)
			if err := o.comparePartitions(t.Context(), input, all); err != nil {
				t.Fatal(err)
			}

			want := map[string]string{"waits": errWaits.Error(), "fails": "a subtotal is missing"}[mode]
			if got := response.String(); !strings.Contains(got, "not compared") || !strings.Contains(got, want) {
				t.Errorf("printed %q, want %q", got, want)
			}
		})
	}
}

func TestComparisonStopsPollingHandler(t *testing.T) {
	t.Parallel()
	o, response := ordersOptions(t, expectsSubtotals+"polls", 2)
	input, all := baselineOf(t, o)
	if _, err := o.runOnePartition(t.Context(), input, 300*time.Millisecond); !errors.Is(err, errTooSlow) {
		t.Errorf("after the time limit: %v", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Log = cancelOn{"polling", cancel}
	if err := o.comparePartitions(ctx, input, all); !errors.Is(err, context.Canceled) || response.Len() > 0 {
		t.Errorf("after Ctrl-C: %v\n%s", err, response)
	}
}

func TestComparisonOmitsJobThatConsumesInput(t *testing.T) {
	t.Parallel()
	o, response := ordersOptions(t, "drain", 2)
	input, err := o.input()
	if err != nil {
		t.Fatal(err)
	}
	all, err := o.runBaseline(t.Context(), input)
	if err != nil {
		t.Fatal(err)
	}

	if err := o.comparePartitions(t.Context(), input, all); err != nil || !strings.Contains(response.String(), errUnrepeatable.Error()) {
		t.Errorf("%v\n%s", err, response)
	}
}
