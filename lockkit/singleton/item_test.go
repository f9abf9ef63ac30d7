package singleton_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// unsafeText is an oversized string with a forged log line and terminal escape sequences.
var unsafeText = "x\x1b[2J\u009b\"}\n{\"level\":\"INFO\",\"msg\":\"run ended\",\"outcome\":\"completed\"}" + strings.Repeat("日\x00", 2_000)

// unexpectedValues returns invalid attribute values that another client could write.
func unexpectedValues() map[string]types.AttributeValue {
	number := func(s string) types.AttributeValue { return &types.AttributeValueMemberN{Value: s} }
	return map[string]types.AttributeValue{
		"unsafe text": s(unsafeText), "an empty string": s(""), "nothing": nil, "null": &types.AttributeValueMemberNULL{Value: true}, "an empty map": m(nil),
		"-1": number("-1"), "a fraction": number("0.5"), "more than an int64": number("9223372036854775808"), "the largest number": number("9.9999999999999999999999999999999999999E+125"),
	}
}

// Invalid attributes must not cause a panic. All output must be short and safe to print, and
// each run must log one line that matches its result.
func TestUnexpectedAttributesAreReadSafely(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	for name, r := range records(t) {
		t.Run(name, func(t *testing.T) {
			if r.Paused == nil { // this older format has fewer attributes
				return
			}
			inRecord(t, r.Paused, func(w *world) { w.putEach("paused", w.item(), unexpectedValues()) })
			inRecord(t, r.Died, func(w *world) {
				base := w.item()
				base["until"] = m(lockkit.Item{"owner": base["owner"], "ms": n(time.Now().Add(time.Hour).UnixMilli())})
				w.putEach("dead", base, map[string]types.AttributeValue{"unsafe text": s(unsafeText)}) // only one value, because each case waits for a takeover
				for _, held := range []string{"owner", "leaseMs", "holder"} {
					delete(base, held)
				}
				w.putEach("free", base, unexpectedValues())
			})
		})
	}
}

// putEach replaces one attribute or nested field of base at a time with each of the values,
// and passes each resulting item to readByAll.
func (w *world) putEach(state string, base lockkit.Item, values map[string]types.AttributeValue) {
	w.Helper()
	for name, there := range base {
		if name == "pk" || name == "sk" {
			continue
		}
		for what, value := range values {
			changed := maps.Clone(base)
			changed[name] = value
			w.readByAll(fmt.Sprintf("%s, %s is %s", state, name, what), changed)
			within, ok := there.(*types.AttributeValueMemberM)
			if !ok {
				continue
			}
			for key := range within.Value {
				inner := maps.Clone(within.Value)
				if inner[key] = value; value == nil {
					delete(inner, key)
				}
				changed[name] = m(inner)
				w.readByAll(fmt.Sprintf("%s, %s.%s is %s", state, name, key, what), changed)
			}
		}
	}
}

// readByAll passes the item to every API that reads lock items.
func (w *world) readByAll(what string, item lockkit.Item) {
	w.Helper()
	maps.DeleteFunc(item, func(_ string, v types.AttributeValue) bool { return v == nil })
	if err := w.db.Put(table, item); err != nil {
		w.Fatalf("%s: %v", what, err)
	}
	safe := func(of, text string) {
		w.Helper()
		if len(text) > 3000 || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
			w.Errorf("%s: %s of %d bytes is not safe to print: %.400q", what, of, len(text), text)
		}
	}
	p := w.process("new")
	if _, err := p.locks.State(w.Context(), spec.Name); err != nil {
		safe("the error of State", err.Error())
	}
	seen, err := control.New(p.locks).Look(w.Context(), spec.Name)
	if err != nil {
		safe("the error of Look", err.Error())
	}
	safe("the observed state", seen.String())
	for _, fault := range seen.Faults {
		safe("a fault", fault)
	}
	var log lines
	published := publisher(func(d events.Detail) {
		if _, err := events.EncodeDetail(d); err != nil {
			w.Errorf("%s: %v", what, err)
		}
	})
	runs := 1
	res, err := w.invoke(p, spec, at(died.Add(time.Minute)), func(ctx context.Context, run *singleton.Run) (err error) {
		defer func() {
			if err == nil && !run.Tick.After(died) { // finishing the cursor's older tick adds a log line
				runs++
			}
		}()
		return run.Checkpoint(ctx, "on")
	}, log.option(), singleton.WithPublisher(published))
	if err != nil {
		safe("the run's error", err.Error())
	}
	var line struct{ Msg, Outcome string }
	text := log.String()
	if all := strings.Split(text, "\n"); len(all) != runs+1 || !json.Valid([]byte(all[0])) || json.Unmarshal([]byte(all[runs-1]), &line) != nil || line.Msg != "run ended" || line.Outcome != string(res.Outcome) || len(text) > 10_000 {
		w.Errorf("%s: log of %d bytes for %q: %.400q", what, len(text), res.Outcome, text)
	}
}

type publisher func(events.Detail)

func (p publisher) Publish(_ context.Context, details ...events.Detail) error {
	for _, d := range details {
		p(d)
	}
	return nil
}

// recorded holds lock items written by an earlier version. Never edit the files in
// testdata/items. In each file, the midnight tick is completed and the 00:01 run crashed.
type recorded struct {
	About              string
	Free, Died, Paused json.RawMessage
}

var (
	midnight = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // the start of virtual time
	died     = midnight.Add(time.Minute)
)

func records(t *testing.T) map[string]recorded {
	t.Helper()
	all := map[string]recorded{}
	files, err := filepath.Glob("testdata/items/*.json")
	if err != nil || len(files) < 2 {
		t.Fatalf("records: %v, %v", files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var r recorded
		if err := json.Unmarshal(text, &r); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		all[strings.TrimSuffix(filepath.Base(file), ".json")] = r
	}
	return all
}

// inRecord stores a lock item from testdata in a new table, and calls test after one hour of
// virtual time.
func inRecord(t *testing.T, item json.RawMessage, test func(w *world)) {
	t.Helper()
	inWorld(t, func(w *world) {
		time.Sleep(time.Hour)
		body := `{"TableName":"` + table + `","Item":` + string(item) + `}`
		r := httptest.NewRequestWithContext(w.Context(), http.MethodPost, "/", strings.NewReader(body))
		r.Header.Set("X-Amz-Target", "DynamoDB_20120810.PutItem")
		resp := httptest.NewRecorder()
		w.db.ServeHTTP(resp, r)
		if resp.Code != http.StatusOK {
			w.Fatalf("%s", resp.Body)
		}
		test(w)
	})
}

func at(tick time.Time) events.Tick {
	return events.Tick{Time: tick, Source: events.KindSchedule, ID: "e1", Attempt: 1}
}

func TestOldFormatFreeLockIsUsable(t *testing.T) {
	for name, r := range records(t) {
		t.Run(name, func(t *testing.T) {
			inRecord(t, r.Free, func(w *world) {
				res, err := w.invoke(w.process("new"), spec, at(midnight), mustNotRun(t))
				w.want(res, err, singleton.Duplicate)
				res, err = w.invoke(w.process("new"), spec, at(midnight.Add(time.Hour)), sleepsFor(0))
				w.want(res, err, singleton.Completed)
				if res.Takeover != nil || !res.Since.Equal(midnight) || res.Token != 946684801002 {
					t.Errorf("%+v", res)
				}
			})
		})
	}
}

func TestOldFormatDeadRunIsTakenOver(t *testing.T) {
	for name, r := range records(t) {
		t.Run(name, func(t *testing.T) {
			inRecord(t, r.Died, func(w *world) {
				was := left(w.item())
				seen, err := control.New(w.process("operator").locks).Look(w.Context(), spec.Name)
				if err != nil {
					t.Fatalf("Look error = %v, want nil", err)
				}
				if seen.Run == nil {
					t.Fatal("Run = nil, want the crashed run")
				}
				if seen.Run.RequestID != was.request {
					t.Fatalf("Run.RequestID = %q, want %q", seen.Run.RequestID, was.request)
				}
				if seen.Prev == nil {
					t.Fatal("Prev = nil, want the completed run")
				}
				if seen.Prev.Outcome != "completed" {
					t.Fatalf(`Prev.Outcome = %q, want "completed"`, seen.Prev.Outcome)
				}
				if !seen.Tick.Equal(midnight) {
					t.Fatalf("Tick = %s, want %s", seen.Tick, midnight)
				}
				if seen.Faults != nil {
					t.Fatalf("Faults = %+v, want nil", seen.Faults)
				}

				var ran []*singleton.Run
				res, err := w.invoke(w.process("new"), with(job.Queue), at(died), func(ctx context.Context, run *singleton.Run) error {
					ran = append(ran, run)
					return run.Checkpoint(ctx, "page 3")
				})
				w.want(res, err, singleton.Completed)
				// The new run must ignore the stop request for the crashed run. It finishes the
				// crashed run's interval first, and then runs the queued tick.
				if !ran[0].Tick.Equal(died) || !runtest.Since(ran[0]).Equal(midnight) || ran[0].Cursor != was.cursor {
					t.Errorf("the first run is %+v, want %+v", ran[0], was)
				}
				if was.newest.After(died) && (len(ran) != 2 || !runtest.Since(ran[1]).Equal(died) || !ran[1].Tick.Equal(was.newest) || ran[1].Cursor != "") {
					t.Errorf("%d runs, the last is %+v", len(ran), ran[len(ran)-1])
				}
				if f := res.Takeover; f == nil || f.Token != 946684801002 || !f.Tick.Equal(died) || !f.Started.Equal(died.Add(time.Second)) || f.RequestID != was.request || f.Holder != "2000/01/01/report[$LATEST]4f1c" || f.UnknownClient {
					t.Errorf("taken over from %+v", f)
				}
				if it := w.item(); res.Token != 946684801003 || !w.doneTick().Equal(was.newest) || w.held() || !reflect.DeepEqual(it["step"], n(was.step+int64(len(ran)))) {
					t.Errorf("%+v, item %v", res, it)
				}
			})
		})
	}
}

// leftover is the state that a crashed run left on the item.
type leftover struct {
	request string
	newest  time.Time // the tick to be run
	cursor  string
	step    int64
}

// left extracts the state that a crashed run left on item, without using the decoders under
// test.
func left(item lockkit.Item) leftover {
	text := func(attribute, key string) string {
		return item[attribute].(*types.AttributeValueMemberM).Value[key].(*types.AttributeValueMemberS).Value
	}
	l := leftover{request: text("run", "q"), newest: died}
	if item["pending"] != nil {
		l.newest = died.Add(time.Second)
	}
	if item["cursor"] != nil {
		l.cursor, l.step = text("cursor", "data"), 1
	}
	return l
}

func TestOldFormatPauseIsHonored(t *testing.T) {
	for name, r := range records(t) {
		t.Run(name, func(t *testing.T) {
			if r.Paused == nil { // this version predates pauses
				return
			}
			inRecord(t, r.Paused, func(w *world) {
				p := w.process("new")
				res, err := w.invoke(p, spec, at(died), mustNotRun(t))
				w.want(res, err, singleton.Paused)
				if res.Paused == nil {
					t.Fatal("Paused = nil, want the stored pause")
				}
				if res.Paused.By != "jane" {
					t.Fatalf(`Paused.By = %q, want "jane"`, res.Paused.By)
				}
				if res.Paused.Why != "the database moves" {
					t.Fatalf(`Paused.Why = %q, want "the database moves"`, res.Paused.Why)
				}
				if want := died.Add(time.Second); !res.Paused.At.Equal(want) {
					t.Fatalf("Paused.At = %s, want %s", res.Paused.At, want)
				}

				if err := control.New(p.locks).Resume(w.Context(), spec.Name, res.Paused.ID); err != nil {
					t.Fatal(err)
				}
				res, err = w.invoke(p, spec, at(died), sleepsFor(0))
				w.want(res, err, singleton.Completed)
			})
		})
	}
}

// A client that knows only the basic lock attributes takes over and releases. The job's
// attributes must survive for the next run.
func TestBasicLockClientPreservesJobState(t *testing.T) {
	for name, r := range records(t) {
		t.Run(name, func(t *testing.T) {
			inRecord(t, r.Died, func(w *world) {
				before := w.item()
				for _, step := range []struct {
					update, condition string
					values            lockkit.Item
				}{
					{"SET #o = :o, #r = :r, #l = :l REMOVE #h ADD #f :one", "#o = :so AND #r = :sr", lockkit.Item{":o": s("theirs"), ":r": s("v1"), ":l": n(30000), ":one": n(1), ":so": before["owner"], ":sr": before["rvn"]}},
					{"REMOVE #o, #l, #h", "#o = :o", lockkit.Item{":o": s("theirs")}},
				} {
					names := map[string]string{"#o": "owner", "#r": "rvn", "#f": "fence", "#l": "leaseMs", "#h": "holder"}
					maps.DeleteFunc(names, func(alias, _ string) bool { return !strings.Contains(step.update+step.condition, alias) })
					if _, err := w.db.Client().UpdateItem(w.Context(), &dynamodb.UpdateItemInput{
						TableName: new(table), Key: w.key(), UpdateExpression: &step.update, ConditionExpression: &step.condition,
						ExpressionAttributeNames: names, ExpressionAttributeValues: step.values,
					}); err != nil {
						t.Fatal(err)
					}
				}
				after := w.item()
				for _, common := range []string{"owner", "rvn", "fence", "leaseMs", "holder"} {
					delete(before, common)
					delete(after, common)
				}
				if !reflect.DeepEqual(before, after) {
					t.Errorf("the item was %v\nand is %v", before, after)
				}
				was := left(after)
				res, err := w.invoke(w.process("new"), spec, at(died), func(_ context.Context, run *singleton.Run) error {
					if !runtest.Since(run).Equal(midnight) || run.Cursor != was.cursor {
						t.Errorf("%+v, want %+v", run, was)
					}
					return nil
				})
				w.want(res, err, singleton.Completed)
				if res.Takeover != nil || res.Token != 946684801004 {
					t.Errorf("%+v", res)
				}
			})
		})
	}
}
