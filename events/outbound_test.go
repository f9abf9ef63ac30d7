package events_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/golden"
)

// kinds maps each detail-type to its file name in schema/ and testdata/outbound/.
var kinds = map[string]string{
	events.TypeRunStarted: "run-started", events.TypeRunEnded: "run-ended", events.TypeLockTakenOver: "lock-taken-over",
	events.TypeControlChanged: "control-changed", events.TypeGap: "gap",
}

// full returns each detail with every field set, to detect fields that a schema or encoder
// omits.
func full() []events.Detail {
	at := func(s string) time.Time {
		parsed, err := time.Parse(time.RFC3339Nano, s)
		if err != nil {
			panic(err)
		}
		return parsed
	}
	h := events.Header{
		Version: events.SchemaVersion, Job: "j", Tick: at("2026-12-01T01:00:00Z"), Token: 9007199254740993,
		Holder: "h", RequestID: "q", RunID: "r", At: at("2026-12-01T01:00:00.5Z"),
	}
	return []events.Detail{
		events.RunStarted{Header: h, Began: at("2026-12-01T01:00:00.25Z"), TickSource: events.KindRule, Attempt: 2, Forced: true, Since: at("2026-11-30T01:00:00Z"), RunsTick: at("2026-12-01T02:00:00Z"), Queued: true, LogStream: "s", Partition: new(0), Partitions: 4, Final: true},
		events.RunEnded{
			Header: h, Began: at("2026-12-01T01:00:00.25Z"), Outcome: "failed", TickSource: events.KindManual, Attempt: 1, Forced: true, Since: at("2026-11-30T01:00:00Z"), Marked: true,
			RunsTick: at("2026-12-01T02:00:00Z"), Queued: true, Committed: true, Partition: new(3), Partitions: 4, Final: true, PartitionDone: true,
			HeldBy: "o", HeldSince: at("2026-12-01T00:59:00Z"), DoneTick: at("2026-11-29T01:00:00Z"),
			PausedBy: "p", PausedWhy: "y", PausedAt: at("2026-11-28T01:00:00Z"), PausedUntil: at("2026-12-03T01:00:00Z"),
			StoppedBy: "x", StoppedFor: at("2026-12-01T03:00:00Z"),
			Takeover: &events.Takeover{
				Holder: "f", Token: 5, UnknownClient: true, Tick: at("2026-11-30T01:00:00Z"), Started: at("2026-11-30T01:00:01Z"), RequestID: "g", LogStream: "l",
			},
			WaitedMS: 1, WorkedMS: 2, Requests: 3, Counts: map[string]int64{"a": 4}, LogStream: "s", Warning: "w", Error: "e",
			Skipped: []events.SkippedItem{{Tick: at("2026-12-01T01:00:00Z"), Key: "k", Reason: "r", Partitions: 2}},
			Ignored: &events.IgnoredError{Error: "i", AfterCommit: true},
		},
		events.LockTakenOver{
			Header: h, FormerHolder: "f", FormerToken: 5, UnknownClient: true, FormerTick: at("2026-11-30T01:00:00Z"),
			FormerStarted: at("2026-11-30T01:00:01Z"), FormerRequestID: "g", FormerLogStream: "l", Partition: new(0),
		},
		events.ControlChanged{
			Header: h, Control: events.ControlRun, ControlID: "i", By: "b", Why: "y", Until: at("2026-12-02T01:00:00Z"), Forced: true, Outcome: "failed", Error: "e",
		},
		events.Gap{Header: h, From: at("2026-11-20T01:00:00Z"), To: at("2026-11-28T01:00:00Z")},
	}
}

func envelope(t *testing.T, d events.Detail) []byte {
	t.Helper()
	detail, err := events.EncodeDetail(d)
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(map[string]any{"id": "1", "source": events.Source, "detail-type": d.DetailType(), "time": "2026-12-01T01:00:00Z", "detail": json.RawMessage(detail)})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestDecodeOutboundReadsGoldenEnvelopes(t *testing.T) {
	for kind, file := range kinds {
		raw := readFixture(t, "testdata/outbound", file)
		got, err := events.DecodeOutbound(raw)
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		if got.Detail.DetailType() != kind || !strings.HasPrefix(got.ID, "6a7e8feb-") || got.Account != "123456789012" || got.Region != "eu-central-1" || got.Time.IsZero() {
			t.Errorf("%s: got %+v", file, got)
		}
		var env struct{ Detail json.RawMessage }
		if err := json.Unmarshal(raw, &env); err != nil {
			t.Fatal(err)
		}
		again, err := events.EncodeDetail(got.Detail)
		if err != nil || !sameJSON(t, again, env.Detail) {
			t.Errorf("%s: re-encoded as %s, %v\nwant %s", file, again, err, env.Detail)
		}
	}
}

// A consumer's queue may still hold events from an earlier version.
func TestDecodeOutboundReadsEarlierVersions(t *testing.T) {
	old, err := events.DecodeOutbound(readFixture(t, "testdata/outbound/v1", "run-ended"))
	if err != nil {
		t.Fatal(err)
	}
	d, ok := old.Detail.(events.RunEnded)
	if !ok || d.Version != 1 || d.Outcome != "completed" || !d.Marked || d.WorkedMS != 8590 || d.Counts["orders"] != 1840 {
		t.Errorf("got %+v", old.Detail)
	}
	old, err = events.DecodeOutbound(readFixture(t, "testdata/outbound/v2", "control-changed"))
	if err != nil {
		t.Fatal(err)
	}
	if c, ok := old.Detail.(events.ControlChanged); !ok || c.Version != 2 || c.Control != events.ControlPause || c.By != "ana" || c.Until.IsZero() {
		t.Errorf("got %+v", old.Detail)
	}
}

func TestSchemasDescribeEveryField(t *testing.T) {
	for _, d := range full() {
		file := kinds[d.DetailType()]
		c := jsonschema.NewCompiler()
		c.AssertFormat()
		schema, err := c.Compile(filepath.Join("schema", file+".json"))
		if err != nil {
			t.Fatal(err)
		}
		encoded, err := events.EncodeDetail(d)
		if err != nil {
			t.Fatal(err)
		}
		validate := func(what string, b []byte) {
			v, err := jsonschema.UnmarshalJSON(bytes.NewReader(b))
			if err == nil {
				err = schema.Validate(v)
			}
			if err != nil {
				t.Errorf("%s, %s: %v", file, what, err)
			}
		}
		validate("with every field", encoded)
		var env struct{ Detail json.RawMessage }
		if err := json.Unmarshal(readFixture(t, "testdata/outbound", file), &env); err != nil {
			t.Fatal(err)
		}
		validate("on record", env.Detail)

		var doc description
		var fields map[string]any
		if err := errors.Join(json.Unmarshal(readFixture(t, "schema", file), &doc), json.Unmarshal(encoded, &fields)); err != nil {
			t.Fatal(err)
		}
		doc.compare(t, file, fields)
		for _, name := range doc.Required { // validation must fail without the field
			short := maps.Clone(fields)
			delete(short, name)
			if schema.Validate(short) == nil {
				t.Errorf("%s accepts a detail without %s", file, name)
			}
		}
	}
}

// description is the part of a schema that lists an object's fields.
type description struct {
	Properties map[string]description
	Required   []string
}

func (d description) compare(t *testing.T, of string, fields map[string]any) {
	t.Helper()
	known, sent := slices.Sorted(maps.Keys(d.Properties)), slices.Sorted(maps.Keys(fields))
	if !slices.Equal(known, sent) {
		t.Errorf("%s: schema has fields %v, want %v", of, known, sent)
	}
	for name, within := range d.Properties {
		if inner, ok := fields[name].(map[string]any); ok && len(within.Properties) > 0 {
			within.compare(t, of+": "+name, inner)
		}
	}
}

func TestEncodeDetailTruncatesAtRuneBoundary(t *testing.T) {
	emoji := strings.Repeat("🦊", 75_000) // 300 KB
	d := events.RunEnded{
		Header:  events.Header{Job: "j", Holder: emoji, RequestID: "a\xffb\"\n\x00", At: time.Unix(1, 0)},
		Outcome: "failed", Error: "x" + emoji, Warning: strings.Repeat("\x00", events.MaxText+1),
	}
	for range 30 {
		if d.Counts == nil {
			d.Counts = map[string]int64{}
		}
		d.Counts[strings.Repeat("n", len(d.Counts)+1)] = 1
	}
	b, err := events.EncodeDetail(d)
	if err != nil || !utf8.Valid(b) || !json.Valid(b) || len(b) > 32<<10 {
		t.Fatalf("%d bytes, %v", len(b), err)
	}
	var got events.RunEnded
	if err := json.Unmarshal(b, &got); err != nil {
		t.Fatal(err)
	}
	if want := emoji[:events.MaxText-4] + "…"; got.Holder != want || got.Error != "x"+want {
		t.Errorf("holder %d bytes, error %d bytes", len(got.Holder), len(got.Error))
	}
	if got.RequestID != "a\uFFFDb\"\n\x00" || len(got.Counts) != events.MaxCounts || len(d.Counts) != 30 {
		t.Errorf("got request ID %q and %d counts; the argument now has %d counts", got.RequestID, len(got.Counts), len(d.Counts))
	}
}

func TestEncodeDetailDoesNotModifyArgument(t *testing.T) {
	long := strings.Repeat("x", events.MaxText+1)
	d := &events.RunEnded{Header: events.Header{Job: "j", At: time.Now()}, Error: long, Takeover: &events.Takeover{Holder: long}, Counts: map[string]int64{long: 1}}
	sent, err := events.EncodeDetail(d)
	if err != nil || strings.Contains(string(sent), long) {
		t.Errorf("%v: %s", err, sent)
	}
	if d.Version != 0 || d.Error != long || d.Takeover.Holder != long || d.Counts[long] != 1 {
		t.Error("the caller's detail has changed")
	}
}

func TestEncodeDetailRejectsInvalidDetail(t *testing.T) {
	for i, detail := range []events.Detail{
		nil,
		events.Gap{Header: events.Header{At: time.Unix(1, 0)}},
		events.Gap{Header: events.Header{Job: "j"}},
		events.Gap{Header: events.Header{Job: "j", At: time.Date(12000, 1, 1, 0, 0, 0, 0, time.UTC)}},
	} {
		b, err := events.EncodeDetail(detail)
		golden.Error(t, maskJSONError(err), i)
		if b != nil {
			t.Errorf("%+v: got %s, want nil", detail, b)
		}
	}
}

func TestDecodeOutboundRejectsInvalidInput(t *testing.T) {
	for _, input := range []string{
		``,
		`[]`,
		`{"source":"aws.s3"}`,
		`{"source":"solotick"}`,
		`{"source":"solotick","id":"1","detail-type":"gap"}`,
		`{"source":"solotick","id":"1","detail-type":"gap","detail":[]}`,
		`{"source":"solotick","id":"1","detail-type":"gap","detail":{"job":"j","at":"2026-12-01T01:00:00Z"}}`,
		`{"source":"solotick","id":"1","detail-type":"gap","detail":{"version":1,"at":"2026-12-01T01:00:00Z"}}`,
		`{"source":"solotick","id":"1","detail-type":"gap","detail":{"version":1,"job":"j"}}`,
		`{"source":"solotick","id":"1","detail-type":"gap","detail":{"version":1,"job":"j","at":1}}`,
	} {
		_, err := events.DecodeOutbound([]byte(input))
		golden.Error(t, maskJSONError(err), input)
		if _, typed := errors.AsType[*events.InputError](err); !typed {
			t.Errorf("%s: got %v, want an InputError", input, err)
		}
	}
	_, err := events.DecodeOutbound([]byte(`{"source":"solotick","id":"1","detail-type":"run paused","detail":{}}`))
	if !errors.Is(err, events.ErrUnknownType) || !strings.Contains(err.Error(), "run paused") {
		t.Errorf("a new detail-type: got %v", err)
	}
	// Unknown fields from a later version must be ignored.
	got, err := events.DecodeOutbound([]byte(`{"source":"solotick","id":"1","detail-type":"gap","new":1,"detail":{"version":99,"job":"j","at":"2026-12-01T01:00:00Z","also":{}}}`))
	if err != nil || got.Detail.About().Version != 99 {
		t.Errorf("a later version: got %+v, %v", got, err)
	}
}

func TestDecodeRejectsOutboundEvents(t *testing.T) {
	for _, d := range full() {
		if tick, err := events.Decode(envelope(t, d), time.Now()); err == nil {
			t.Errorf("%s was accepted as tick %+v", d.DetailType(), tick)
		}
	}
}

func readFixture(tb testing.TB, dir, file string) []byte {
	tb.Helper()
	b, err := os.ReadFile(filepath.Join(dir, file+".json"))
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

func sameJSON(t *testing.T, a, b []byte) bool {
	t.Helper()
	var x, y any
	if err := errors.Join(json.Unmarshal(a, &x), json.Unmarshal(b, &y)); err != nil {
		t.Fatal(err)
	}
	return reflect.DeepEqual(x, y)
}

// FuzzDecodeOutbound checks that every accepted event survives a round trip.
func FuzzDecodeOutbound(f *testing.F) {
	for _, file := range kinds {
		f.Add(readFixture(f, "testdata/outbound", file))
	}
	f.Add(readFixture(f, "testdata/outbound/v1", "run-ended"))
	f.Add(readFixture(f, "testdata/outbound/v2", "control-changed"))
	for _, seed := range []string{
		``, `null`, `[]`, `{}`, `{"source":"solotick"}`, `{"source":"solotick","id":"1","detail-type":"run ended"}`,
		`{"source":"solotick","id":"1","detail-type":"run ended","detail":null}`,
		`{"source":"solotick","id":"1","detail-type":"run ended","detail":{"version":1e99,"job":7,"at":"soon"}}`,
		`{"source":"solotick","id":"1","detail-type":"\u001b[2J\n","detail":{}}`,
		`{"source":"solotick","id":"1","detail-type":"run ended","detail":{"version":1,"job":"\u001b]0;x\u0007","at":"9999-12-31T23:59:59.999999999Z","counts":{"a":-9223372036854775808}}}`,
		`{"source":"solotick","id":"1","detail-type":"run ended","detail":{"version":1,"job":"j","at":"` + strings.Repeat("\\u001b", 1000) + `"}}`,
		`{"source":"solotick","id":"1","time":"` + strings.Repeat("9", 3000) + `"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		got, err := events.DecodeOutbound(input)
		if err != nil {
			checkText(t, err)
			if got != (events.Envelope{}) {
				t.Errorf("nonzero event returned with an error: %+v", got)
			}
			return
		}
		encoded, err := events.EncodeDetail(got.Detail)
		if err != nil {
			t.Fatalf("%+v does not encode: %v", got.Detail, err)
		}
		back, err := events.DecodeDetail(got.Detail.DetailType(), encoded)
		if err != nil {
			t.Fatalf("%+v became %s: %v", got.Detail, encoded, err)
		}
		// The first encoding may truncate long strings. Encoding the decoded result again must not
		// change it further.
		again, err := events.EncodeDetail(back)
		if err != nil || !bytes.Equal(encoded, again) {
			t.Fatalf("%s became %s (%v)", encoded, again, err)
		}
	})
}
