package itemloop

import "strings"

// A mark is the cursor that follows a loop's last page. Marks are not JSON, so every loop of an earlier
// release fails on them. That release quotes the mark, and then advises clearing the cursor.
const (
	// Finished means that only the code after the loop remains.
	Finished = "solotick: loop finished; do not clear"
	// Refused means that the handler finished one loop and started another. A corrected handler's loop
	// may cover more than the finished one, so it must not be skipped.
	Refused = "solotick: first of two loops finished"

	// sqlSuffix separates Finished from the ID of a SQL loop's row.
	sqlSuffix = "; sql "
)

// RestartPrefix begins the ID of a forced rerun that starts at the first page, even if the tick has
// kept a position.
const RestartPrefix = "restart-"

// FinishedSQL returns the finished mark with the ID of a SQL loop's row, or Finished if id is empty.
func FinishedSQL(id string) string {
	if id == "" {
		return Finished
	}
	return Finished + sqlSuffix + id
}

// SQLID returns the ID in a result of [FinishedSQL], and "" for any other cursor.
func SQLID(cursor string) string {
	if id, ok := strings.CutPrefix(cursor, Finished+sqlSuffix); ok {
		return id
	}
	return ""
}

// IsFinished reports whether a cursor is a finished mark.
func IsFinished(cursor string) bool { return cursor == Finished || SQLID(cursor) != "" }

// IsRefused reports whether a cursor records a refused second loop.
func IsRefused(cursor string) bool { return cursor == Refused }

// IsMark reports whether a cursor is a mark instead of a position.
func IsMark(cursor string) bool { return IsFinished(cursor) || IsRefused(cursor) }
