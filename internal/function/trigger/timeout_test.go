package trigger_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestRunTrustsItsDeadline(t *testing.T) {
	for _, c := range []struct {
		settings            string
		left, timeout, work time.Duration
	}{
		{`{}`, 30 * time.Minute, 30 * time.Minute, 15 * time.Minute},
		{`{"workTime": "20m"}`, 30 * time.Minute, 30 * time.Minute, 20 * time.Minute},
		{`{"workTime": "80m"}`, 90 * time.Minute, 90 * time.Minute, 80 * time.Minute},
		{`{}`, math.MaxInt64, job.LongestTimeout, job.LongestTimeout / 2},
	} {
		config, err := load(c.settings, "")
		spec, specErr := config.SpecWithin("a", c.left, 0)
		if err := errors.Join(err, specErr, spec.Validate()); err != nil || spec.Timeout != c.timeout || spec.WorkTime != c.work {
			t.Errorf("%s with %s left: timeout %s, work time %s, error %v", c.settings, c.left, spec.Timeout, spec.WorkTime, err)
		}
	}
}

func TestLongSettingsNameTheirTimeout(t *testing.T) {
	for settings, want := range map[string]time.Duration{
		`{"workTime": "20m"}`: 20*time.Minute + 44*time.Second,
		`{"workTime": "24h", "reserve": "24h", "lease": "24h", "contendMargin": "24h"}`: 96*time.Hour + 2*time.Second,
	} {
		config, _ := load(settings, "")
		_, err := config.Spec("a", 15*time.Minute)
		if short, ok := errors.AsType[*trigger.TimeoutError](err); !ok || short.Min != want || !strings.Contains(err.Error(), "raise the function's timeout") {
			t.Errorf("%s: got %v, want a minimum of %s", settings, err, want)
		}
	}
}

func TestMoreThanOneDayIsRejected(t *testing.T) {
	for _, settings := range []string{`{"workTime": "24h1s"}`, `{"reserve": "2562047h"}`, `{"name": "a", "timeout": "25h"}`} {
		if _, err := load(settings, ""); err == nil || !strings.Contains(err.Error(), "24h0m0s") {
			t.Errorf("%s: got %v, want an error with the limit", settings, err)
		}
	}
	if _, err := (trigger.Config{}).Spec("a", 25*time.Hour); err == nil || !strings.Contains(err.Error(), "24h0m0s") {
		t.Errorf("got %v, want an error with the limit", err)
	}
}

// A slow initialization shortens the retry's invocation, but not the lease of the run that crashed.
func TestSlowInitLeavesTimeForTakeover(t *testing.T) {
	const timeout, initTime = 30 * time.Second, 10 * time.Second
	var config trigger.Config

	crashed, err := config.SpecWithin("a", timeout, 0)
	if err != nil {
		t.Fatal(err)
	}
	retry, err := config.SpecWithin("a", timeout-initTime, initTime)
	if err != nil {
		t.Fatal(err)
	}

	wait := timeout - initTime - retry.Reserve - retry.WorkTime
	if wait <= crashed.Lease {
		t.Errorf("a wait of %s cannot take over a lease of %s", wait, crashed.Lease)
	}
}
