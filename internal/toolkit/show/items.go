package show

import (
	"fmt"
	"strings"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/monitor/health"
)

// SkipCount describes the length of a list of skipped items, which holds only the newest.
func SkipCount(items []events.SkippedItem) string {
	switch n := len(items); {
	case n == 1:
		return "1 item"
	case n >= events.MaxSkipped:
		return fmt.Sprintf("at least %d items", n)
	default:
		return fmt.Sprintf("%d items", n)
	}
}

// Skipped lists the keys and reasons of skipped items on one line; see [health.FewRows]. It returns "" for an empty list.
func Skipped(items []events.SkippedItem) string {
	if len(items) == 0 {
		return ""
	}

	var list []string
	for _, item := range health.FewRows(items) {
		list = append(list, fmt.Sprintf("%s (%s)", Quote(item.Key), Clean(item.Reason)))
	}
	if omitted := len(items) - len(list); omitted > 0 {
		list = append(list, fmt.Sprintf("and %d more", omitted))
	}
	return "skipped " + SkipCount(items) + ": " + strings.Join(list, ", ")
}

// SkippedItem describes one skipped item, such as `"a" in tick 02:00: invalid address`.
func (w Wording) SkippedItem(item events.SkippedItem) string {
	text := Quote(item.Key)
	if !item.Tick.IsZero() {
		text += " in tick " + w.Tick(item.Tick)
	}
	return text + ": " + Clean(item.Reason)
}

// RerunFlags returns the flags of the run command that started the rerun with the given ID.
func RerunFlags(id string) []string {
	switch {
	case itemloop.IsRetry(id):
		return []string{"--skipped"}
	case strings.HasPrefix(id, itemloop.ResendPrefix):
		return []string{"--force", "--resend"}
	}
	return []string{"--force"}
}
