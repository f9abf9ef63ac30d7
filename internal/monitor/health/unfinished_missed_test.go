package health

import (
	"testing"
	"time"
)

func TestLateFailedTickOfRateIsListedOnce(t *testing.T) {
	r := failedAt(clockAt(2).Add(20 * time.Minute))
	r.watched.Fingerprint = "rate(1 hour)"
	r.delivered = clockAt(1)
	if missed := r.withLedger(EncodedLedger{}).missed.unpack(); len(missed) != 2 {
		t.Errorf("missed = %v, want 02:00 and 03:00", missed)
	}
}
