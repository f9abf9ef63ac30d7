package trigger_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	tick     = `"tick": "2026-12-01T02:00:00Z"`
	envelope = `"version": "0", "id": "x", "detail-type": "Scheduled Event", "time": "2026-12-01T02:00:00Z", `
	rule     = envelope + `"source": "aws.events", "resources": ["arn:aws:events:us-east-1:1:rule/a"], "detail": {}`
	inputs   = `[{"shelf": 1}, ["north"], "text", {"id": 1234567890123456789}, {"at": "t=<aws.scheduler.scheduled-time>"},
		{"tick": "2020-01-01T00:00:00Z"}, {"tick": "<aws.scheduler.scheduled-time>"}]`
)

func load(spec, inputs string) (trigger.Config, error) {
	return trigger.Load(func(name string) string {
		return map[string]string{"SOLOTICK_SPEC": spec, trigger.InputsVariable: inputs}[name]
	})
}

func TestClassify(t *testing.T) {
	config, err := load("", inputs)
	if err != nil {
		t.Fatal(err)
	}
	// Deployed locks have these names, so the hashes must never change.
	for guarantee, triggers := range map[trigger.Guarantee]map[string]string{
		trigger.OncePerTick: {
			`{` + rule + `}`:                "rule/a",
			`{` + rule + `, "force": true}`: "rule/a",
			`{` + rule + `, "shelf": 1}`:    "rule/a/input/5737d685a9de1103",
			`{` + envelope + `"source": "aws.scheduler", "resources": ["arn:aws:scheduler:us-east-1:1:schedule/default/b"], "detail": "{}"}`: "schedule/default/b",
			`{` + tick + `}`: "",
			`{` + tick + `, "execution_id": "e", "attempt": "2"}`:            "",
			`{` + tick + `, "force": true, "since": "2026-12-01T01:00:00Z"}`: "",
			`{` + tick + `, "shelf": 1}`:                                     "input/5737d685a9de1103",
			`{` + tick + `, "since": "7d", "attempt": 3}`:                    "input/c8fb18a950bbde00",
		},
		trigger.OneAtATime: {
			` { "shelf" : 1 }`:                 "input/5737d685a9de1103",
			`{"shelf": 1.0}`:                   "input/5737d685a9de1103",
			`{"shelf": 10E-1}`:                 "input/5737d685a9de1103",
			`["north"]`:                        "input/e18f9743eb0e19cd",
			`"text"`:                           "input/1e1d0f251d3a76fa",
			`{"at": "t=2026-12-01T02:00:00Z"}`: "input/a5ac2f5f3e05c457",
			`{"tick": "2020-01-01T00:00:00Z"}`: "input/5b1c60dfabb933a1",
			`{` + strings.Replace(rule, "2026-12-01T02", "1970-01-01T00", 1) + `}`: "rule/a",
		},
		trigger.Unlocked: {
			``: "", `{`: "", `{}`: "", `null`: "", `{"shelf": 2}`: "", `{"shelf": 1} 2`: "", `{"shelf": [1]}`: "", `{"at": "now"}`: "",
			`{"shelf": "1"}`: "", `{"shelf": 1.00000000000000000001}`: "", `{"shelf": 1e999999999}`: "",
			`{"id": 1234567890123456788}`: "", `{"tick": 5}`: "", `{"Records": [{` + tick + `}]}`: "", `{` + envelope + `"source": {}}`: "",
		},
	} {
		for payload, name := range triggers {
			got := config.Classify([]byte(payload))
			if got.Guarantee != guarantee || got.Trigger != name || got.Tick.Force != strings.Contains(payload, "force") ||
				got.Tick.Time.IsZero() == (guarantee == trigger.OncePerTick) {
				t.Errorf("%s: got %+v, want %q and trigger %q", payload, got, guarantee, name)
			}
		}
	}
}

func TestDeclaredConstantTimeIsNotATick(t *testing.T) {
	for declared, delivered := range map[string]string{`1.0`: `1`, `"<aws.scheduler.attempt-number>"`: `"1"`} {
		config, err := load("", `[{`+tick+`, "n": `+declared+`}]`)
		if got := config.Classify([]byte(`{` + tick + `, "n": ` + delivered + `}`)); err != nil || got.Guarantee != trigger.OneAtATime {
			t.Errorf("%s: got %+v, %v", declared, got, err)
		}
	}
}

func TestMinimumTimeoutIncludesSlowInit(t *testing.T) {
	_, err := trigger.Config{}.SpecWithin("a", 3*time.Second, 12*time.Second)
	if short, ok := errors.AsType[*trigger.TimeoutError](err); !ok || short.Min != 16*time.Second {
		t.Errorf("got %v", err)
	}
}

func TestTriggerDependsOnTheInputButNotTheDelivery(t *testing.T) {
	const seed, steps = 1, 20
	random := rand.New(rand.NewPCG(seed, 0))
	stepOf := map[string]int{}
	for range 1000 {
		step, due := random.IntN(steps), time.Unix(1+random.Int64N(4e9), 0).UTC()
		fields := strings.Fields(fmt.Sprintf(`"step":%d "execution_id":"%d" "attempt":"%d" "tick":%q "at":[%[4]q]`,
			step, random.Int(), 1+random.IntN(9), due.Format(time.RFC3339)))
		random.Shuffle(len(fields), func(i, j int) { fields[i], fields[j] = fields[j], fields[i] })
		got := trigger.Config{}.Classify([]byte("{" + strings.Join(fields, ",") + "}"))
		if other, seen := stepOf[got.Trigger]; seen && other != step || !got.Tick.Time.Equal(due) {
			t.Fatalf("seed %d: %v gave %+v", seed, fields, got)
		}
		stepOf[got.Trigger] = step
	}
	if len(stepOf) != steps {
		t.Errorf("seed %d: %d locks for %d inputs", seed, len(stepOf), steps)
	}
}

func FuzzDeclaredInputIsLocked(f *testing.F) {
	for _, seed := range []string{`{` + rule + `}`, `{` + tick + `}`, inputs, `"<aws.scheduler.("`, `{`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		undeclared := trigger.Config{}.Classify(payload)
		var compact bytes.Buffer
		config, err := load("", "["+string(payload)+"]")
		if err != nil || json.Compact(&compact, payload) != nil {
			return
		}
		if got := (trigger.Config{}).Classify(compact.Bytes()); got != undeclared {
			t.Errorf("white space changed %+v to %+v", undeclared, got)
		}
		if got := config.Classify(compact.Bytes()); got.Guarantee != trigger.OneAtATime {
			t.Errorf("got %+v", got)
		}
	})
}

func TestLockNameSeparatesAliasesButNotVersions(t *testing.T) {
	const arn = "arn:aws:lambda:us-east-1:123456789012:function:report"
	for qualifier, suffix := range map[string]string{"": "", ":7": "", ":$LATEST": "", ":$LATEST.PUBLISHED": "", ":v2": "#alias/v2"} {
		if got := (trigger.Config{}).LockName(arn+qualifier, ""); got != arn+suffix {
			t.Errorf("%q: %s", qualifier, got)
		}
		if got := (trigger.Config{Name: "own"}).LockName(arn+qualifier, "rule/a"); got != "own"+suffix+"#rule/a" {
			t.Errorf("%q: %s", qualifier, got)
		}
	}
}

func TestEveryTimeoutFitsOrNamesTheMinimum(t *testing.T) {
	for lease, least := range map[time.Duration]time.Duration{0: 6 * time.Second, 30 * time.Second: 45 * time.Second} {
		config := trigger.Config{Settings: job.Spec{Lease: lease}}
		for timeout := job.MinTimeout; timeout <= 90*time.Minute; timeout += time.Second {
			spec, err := config.Spec("a", timeout)
			if timeout < least {
				if short, ok := errors.AsType[*trigger.TimeoutError](err); !ok || short.Min != least {
					t.Fatalf("lease %s, timeout %s: %v", lease, timeout, err)
				}
				continue
			}
			retry, retryErr := config.SpecWithin("a", timeout-2*time.Second, 2*time.Second) // a retry that spends 2s on initialization
			if err := errors.Join(err, retryErr, spec.Validate(), retry.Validate()); err != nil {
				t.Fatalf("lease %s, timeout %s: %v", lease, timeout, err)
			}
			if wait := timeout - spec.Reserve - spec.WorkTime; wait <= spec.Lease {
				t.Errorf("timeout %s: a wait of %s cannot take over a lease of %s", timeout, wait, spec.Lease)
			}
		}
	}
}

func TestLoadRejectsInvalidVariables(t *testing.T) {
	for _, c := range [][2]string{{`{"lease": "1ms"}`}, {`{"policy": "queue"}`}, {`[`}, {"", `{}`}, {"", `[1],`}, {`{"name": "a"}`, `[1]`}} {
		if _, err := load(c[0], c[1]); err == nil {
			t.Errorf("%q was accepted", c)
		}
	}
}

func TestLoadExplainsInvalidSettings(t *testing.T) {
	for _, c := range []struct{ spec, want, unwanted string }{
		{`{"leese": "5s"}`, `such as {"lease"`, `"name"`},
		{`{"finishWithin": 3600, "retries": 9}`, "nanoseconds", `"function"`},
		{`{"lease": "500ms"}`, "500ms", "nanoseconds"},
		{`{"name": "report", "lease": 30}`, "nanoseconds", `"function"`},
		{`{"finishWithin": "1d"}`, "the units h, m or s", `"name"`},
	} {
		_, err := trigger.Load(func(name string) string { return map[string]string{"SOLOTICK_SPEC": c.spec}[name] })
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), c.unwanted) {
			t.Errorf("%s: got %v, want %s without %s", c.spec, err, c.want, c.unwanted)
		}
	}
}
