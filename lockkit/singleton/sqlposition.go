package singleton

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/solotick/solotick/internal/base/itemloop"
)

// sqlPosition is a position of SQLPages. The ID names one pass over an interval, and links the lock
// item's copy to the row in the database. The tick cannot do that, because a rerun or an operator's
// edit must not find the row of an earlier pass.
type sqlPosition struct {
	id     string
	pages  int64  // pages committed under this ID
	cursor string // JSON; empty before the first page
	done   bool   // the last page is committed
}

func newSQLPosition(cursor string) sqlPosition {
	return sqlPosition{id: rand.Text()[:16], cursor: cursor}
}

// encode returns the cursor for the lock item:
//
//	{"cursor":1500,"solotick_sql":"ID-PAGES-CHECKSUM"}
//
// The checksum no longer matches if an operator edits the text, or moves it to another tick, partition
// or handler. It omits the job's name, so that a renamed job can resume.
func (p sqlPosition) encode(run *Run) string { return p.encodeFor(run, progressSlot(run)) }

func (p sqlPosition) encodeFor(run *Run, slot string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s %t %s %d %s", run.Tick.UnixMilli(), slot, run.Final, p.id, p.pages, p.cursor))
	id := fmt.Sprintf(`"solotick_sql":"%s-%d-%x"`, p.id, p.pages, sum[:6])
	if p.cursor == "" {
		return "{" + id + "}"
	}
	return `{"cursor":` + p.cursor + "," + id + "}"
}

// tag returns the ID and the page count, for the finished mark.
func (p sqlPosition) tag() string { return fmt.Sprintf("%s-%d", p.id, p.pages) }

// parseSQLTag decodes the text that starts with a result of tag.
func parseSQLTag(tag string) (id string, pages int64) {
	id, rest, _ := strings.Cut(tag, "-")
	count, _, _ := strings.Cut(rest, "-")
	pages, _ = strconv.ParseInt(count, 10, 64)
	return id, pages
}

// sqlIDIn returns the ID in a position or a finished mark of SQLPages, and "" for any other cursor.
func sqlIDIn(cursor string) string {
	fields := struct {
		Tag string `json:"solotick_sql"`
	}{itemloop.SQLID(cursor)}
	_ = json.Unmarshal([]byte(cursor), &fields) // a mark is not JSON
	id, _ := parseSQLTag(fields.Tag)
	return id
}

// parseSQLPosition decodes the run's cursor. The result has an ID only if encode wrote that cursor, or
// if it is a finished mark. Text in any other format is a plain cursor.
func parseSQLPosition(run *Run) sqlPosition {
	text := run.position()
	if id, pages := parseSQLTag(itemloop.SQLID(text)); id != "" {
		return sqlPosition{id: id, pages: pages, done: true}
	}
	var fields map[string]json.RawMessage
	var tag string
	if json.Unmarshal([]byte(text), &fields) != nil || json.Unmarshal(fields["solotick_sql"], &tag) != nil {
		return sqlPosition{cursor: strings.TrimSpace(text)}
	}
	p := sqlPosition{cursor: string(fields["cursor"])}
	delete(fields, "cursor")
	if len(fields) > 1 { // a misspelled key must not restart the tick
		return sqlPosition{cursor: text}
	}
	p.id, p.pages = parseSQLTag(tag)
	kept := run.plan.Kept && p.encodeFor(run, "0") == text // the scheduled run stored it
	if !kept && p.encode(run) != text {
		return sqlPosition{cursor: p.cursor}
	}
	return p
}
