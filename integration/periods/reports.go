package periods

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
)

// Reports is a mail API that ignores a repeated idempotency key. The zero value is ready to use.
type Reports struct {
	mu      sync.Mutex
	keys    []string
	days    []string
	repeats int
}

// ServeHTTP accepts a report, as {"day": "2025-01-31"}.
func (a *Reports) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var report struct{ Day string }
	if err := json.NewDecoder(r.Body).Decode(&report); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	key := r.Header.Get("Idempotency-Key")

	a.mu.Lock()
	defer a.mu.Unlock()
	if slices.Contains(a.keys, key) {
		a.repeats++
		return
	}
	a.keys = append(a.keys, key)
	a.days = append(a.days, report.Day)
}

// Check verifies that each day was sent once and in order. It limits the ignored requests, because the keys
// would otherwise hide a job that sends every day at every tick.
func (a *Reports) Check(days []string, repeats int) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.days, days) {
		return fmt.Errorf("sent %v, want %v", a.days, days)
	}
	if a.repeats > repeats {
		return fmt.Errorf("repeated %d requests, want at most %d", a.repeats, repeats)
	}
	return nil
}
