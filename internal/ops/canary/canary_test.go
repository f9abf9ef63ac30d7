package canary

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/slow"
)

var unsafeText = regexp.MustCompile(`arn:|\d{12}|@|://|\d+\.\d+\.\d+\.\d+`)

// want checks which checks failed and which were not tried. All other checks must have passed.
func (p *process) want(failed, notTried string) {
	p.Helper()
	got := map[string][]string{}
	var all, texts []string
	for _, f := range p.report.Findings {
		got[f.Result], all, texts = append(got[f.Result], f.Check), append(all, f.Check), append(texts, f.Text())
		if f.Text() == "" || (f.Remedy == "") != (f.Result == check.Held) {
			p.Errorf("incomplete finding %+v", f)
		}
	}
	report, err := json.MarshalIndent(p.report, "", " ")
	p.check(err)
	if !slices.Equal(all, Checks()) || strings.Join(got[check.Broken], " ") != failed || strings.Join(got[check.NotTried], " ") != notTried {
		p.Errorf("got %v, want failed: %q, not tried: %q\n%s\n%s", got, failed, notTried, strings.Join(texts, "\n"), p.log.String())
	}
	if match := unsafeText.Find(report); match != nil {
		p.Errorf("the report contains %q:\n%s", match, report)
	}
}

func anonymous(text string) string {
	return regexp.MustCompile(`solotick-canary-[\w-]+`).ReplaceAllString(strings.ReplaceAll(text, "+"+private, ""), "CANARY")
}

func TestCanaryPassesAndLeavesTheUsersJobsAlone(t *testing.T) {
	inWorld(t, faults{}, func(w *world) {
		// The user's job has invalid settings, so it gets an alert, and the tag lets the observer invoke it.
		w.account.Adopted(lookalike, `SOLOTICK_SPEC={"finishWithin": "soon"}`)["Tags"] = object{installation.ContinueTag: installation.ContinueTagValue}
		w.account.Rule(lookalike, "rate(1 hour)", lookalike, "")
		p := w.newCanary()
		golden.Text(t, anonymous(p.Canary.String()), "plan")
		w.wantNothingLeft()
		w.check(p.run())
		p.want("", "")
		w.wantNothingLeft()
		golden.Text(t, anonymous(p.log.String()), "progress")
		w.locked(func() {
			if len(w.account.Messages) != 1 || len(w.alertEvents) != 1 || w.invoked[lookalike] > 0 {
				w.Errorf("the user's job got %d messages, %d events and %d invocations, want 1, 1 and 0", len(w.account.Messages), len(w.alertEvents), w.invoked[lookalike])
			}
			if n := w.invoked[p.name(sample.Long)]; n != 20 {
				w.Errorf("the long tick took %d invocations, want 20", n)
			}
		})
	})
}

// denying denies the requests for an operation whose bodies contain text.
func denying(name, text string) faults {
	return faults{request: func(w http.ResponseWriter, r *http.Request, body []byte) ([]byte, bool) {
		denied := operation(r) == name && bytes.Contains(body, []byte(text))
		if denied {
			deny(w)
		}
		return body, denied
	}}
}

func crashing(parts ...string) func(part string) error {
	return func(part string) error {
		if slices.Contains(parts, part) {
			return errors.New(private)
		}
		return nil
	}
}

func disabling(trigger string) func(id string, properties object) error {
	return changing(trigger, "State", "DISABLED").resource
}

func changing(resource, property string, value any) faults {
	return faults{resource: func(id string, properties object) error {
		if id == resource {
			properties[property] = value
		}
		return nil
	}}
}

// ignoreLeaseChecks makes DynamoDB accept any lease condition check.
func ignoreLeaseChecks(_ http.ResponseWriter, _ *http.Request, body []byte) ([]byte, bool) {
	var in struct{ TransactItems []map[string]json.RawMessage }
	if !bytes.Contains(body, []byte(`"ConditionCheck"`)) || json.Unmarshal(body, &in) != nil {
		return body, false
	}
	return fmt.Appendf(nil, `{"TransactItems": [{"Put": %s}]}`, in.TransactItems[1]["Put"]), false
}

// hideSchedules makes Scheduler list no schedules, although they fire.
func hideSchedules(w http.ResponseWriter, r *http.Request, body []byte) ([]byte, bool) {
	listing := r.URL.Path == "/schedules"
	if listing {
		fmt.Fprint(w, `{"Schedules": []}`)
	}
	return body, listing
}

func TestEachCheckFindsItsFault(t *testing.T) {
	rest := Checks()[1 : len(Checks())-1]
	cases := []struct {
		fault            faults
		failed, notTried string
	}{
		{faults{resource: func(id string, _ object) error {
			return map[string]error{"Long": errors.New(private + " (HandlerErrorCode: AccessDenied)")}[id]
		}}, "stack", strings.Join(rest, " ")},
		// Independent faults share a run, because waiting for their timeouts takes CPU time.
		{faults{function: crashing("python-x86_64", "node-arm64", sample.Untagged), resource: disabling("Rule")}, "python-x86_64 node-arm64 rule untagged", ""},
		{faults{function: crashing("node-x86_64", "python-arm64"), resource: disabling("Schedule")}, "node-x86_64 python-arm64 schedule", ""},
		{faults{machine: x86, resource: disabling("ScheduleInput")}, "python-arm64 node-arm64 schedule-input", ""},
		{denying("PutItem", "JOB#solotick-canary"), "observer", "continuation loop-detection alert untagged"},
		{faults{request: hideSchedules}, "observer", "continuation loop-detection alert untagged"},
		{faults{loseEvents: true}, "continuation", "loop-detection"},
		{changing("Long", "Tags", nil), "continuation", "loop-detection"},
		{faults{maxChain: 16}, "continuation loop-detection", ""},
		{faults{forgetTicks: true}, "duplicate", ""},
		{denying("SendMessage", ""), "alert", "untagged"},
		{changing("Untagged", "Tags", []any{object{"Key": installation.ContinueTag, "Value": "true"}}), "untagged", ""},
		{faults{survivesKill: true}, "takeover", "stale-write"},
		{faults{request: ignoreLeaseChecks}, "stale-write", ""},
		{faults{stuckStacks: true}, "cleanup", ""},
	}
	var covered []string
	for _, c := range cases {
		covered = append(covered, strings.Fields(c.failed)...)
		t.Run(c.failed, func(t *testing.T) {
			inWorld(t, c.fault, func(w *world) {
				p := w.newCanary()
				w.check(p.run())
				if p.want(c.failed, c.notTried); !c.fault.stuckStacks {
					w.wantNothingLeft()
				}
				for _, f := range p.report.Findings {
					if f.Result == check.Broken {
						golden.Text(t, f.Got, f.Check)
					}
				}
			})
		})
	}
	for _, name := range Checks() {
		if !slices.Contains(covered, name) {
			t.Errorf("no planted fault makes %s fail", name)
		}
	}
}

func TestEmulatorLeavesChecksNotTried(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, faults{machine: x86}, func(w *world) {
		p, err := w.prepare(true)
		w.check(errors.Join(err, p.run()))
		p.want("", "python-arm64 node-arm64 loop-detection")
	})
}

func TestRegionWithoutARMAndOperatorWithoutPermission(t *testing.T) {
	slow.SkipIfShort(t)
	planted := denying("ReceiveMessage", "")
	planted.resource = func(_ string, properties object) error {
		if properties["Architectures"] != nil {
			return errors.New("the runtime does not support the following architectures [arm64]")
		}
		return nil
	}
	inWorld(t, planted, func(w *world) {
		p := w.newCanary()
		w.check(p.run())
		p.want("", "python-arm64 node-arm64 alert untagged")
		golden.Text(t, p.report.Findings[slices.Index(Checks(), "alert")].Reason)
		w.wantNothingLeft()
	})
}

func TestCanaryWaitsForIAM(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, faults{}, func(w *world) {
		p := w.newCanary()
		applied := time.Now().Add(2 * time.Minute)
		w.function = func(part string) error {
			if part != "" && time.Now().Before(applied) {
				return errors.New("access denied")
			}
			return nil
		}
		w.request = func(out http.ResponseWriter, r *http.Request, body []byte) ([]byte, bool) {
			denied := r.Header.Get("X-Amz-Invocation-Type") != "" && time.Now().Before(applied.Add(time.Minute)) // the tag
			if denied {
				deny(out)
			}
			return body, denied
		}
		w.check(p.run())
		p.want("", "")
	})
}

func TestPrepareRejectsOtherObservers(t *testing.T) {
	for response, want := range map[string]error{
		`{"errorMessage": "observer: invalid event", "errorType": "wrapError"}`: errOldObserver,
		`null`:          errOldObserver,
		`{"canary": 2}`: errOldCommand,
	} {
		t.Run(response, func(t *testing.T) {
			inWorld(t, faults{request: func(w http.ResponseWriter, r *http.Request, body []byte) ([]byte, bool) {
				invocation := strings.HasSuffix(r.URL.Path, "/invocations")
				if invocation && strings.Contains(response, "error") {
					w.Header().Set("X-Amz-Function-Error", "Unhandled")
				}
				if invocation {
					fmt.Fprint(w, response)
				}
				return body, invocation
			}}, func(w *world) {
				if _, err := w.prepare(false); !errors.Is(err, want) {
					t.Errorf("got %v, want %v", err, want)
				}
				w.wantNothingLeft()
			})
		})
	}
}

func TestObserverRejectsAnotherQueue(t *testing.T) {
	inWorld(t, faults{}, func(w *world) {
		w.account.Adopted(lookalike, `SOLOTICK_SPEC={"finishWithin": "soon"}`)
		w.queues["orders"] = nil
		response, err := w.observer.Serve(w.Context(), []byte(`{"canary": {"queue": "https://sqs.example/1/orders"}}`))
		if err != nil || response.Error == "" || len(w.queues["orders"]) > 0 {
			t.Errorf("got %+v, %v and the messages %q, want only an error in the response", response, err, w.queues["orders"])
		}
	})
}

func TestCanaryEventsNeverReachTheDeadLetterQueue(t *testing.T) {
	inWorld(t, denying("Query", "JOB#solotick-canary"), func(w *world) {
		name := installation.CanaryName("0a1b2c3d", sample.Ticks)
		w.account.Go(name, "{}")
		_, err := w.invoke(accounttest.FunctionARN+name, []byte(`{"tick": "2000-01-01T00:00:00Z"}`))
		w.check(err)
		if time.Sleep(time.Second); !strings.Contains(w.observerLog.String(), "canary: event not handled") {
			t.Errorf("the event did not fail: %s", w.observerLog.String())
		}
	})
}

func TestInterruptedCanaryCleansUp(t *testing.T) {
	for _, moment := range []string{"Deploying stack", "Running a tick", "Waiting for an alert"} {
		t.Run(moment, func(t *testing.T) {
			inWorld(t, faults{}, func(w *world) {
				p := w.newCanary()
				if err := p.at(moment, func() { p.interrupt() }).run(); !errors.Is(err, context.Canceled) || p.report.Broken+p.report.NotTried > 0 {
					t.Errorf("got %v and %+v, want a cancellation and no other result than passed", err, p.report)
				}
				w.wantNothingLeft()
			})
		})
	}
}

// quickCanary runs a canary that cleans up after earlier ones, and is then interrupted.
func (w *world) quickCanary() {
	w.Helper()
	p := w.newCanary()
	if err := p.at("Deploying stack", func() { p.interrupt() }).run(); !errors.Is(err, context.Canceled) || p.report.Held != 1 {
		w.Errorf("got %v and %+v, want a cancellation after a cleanup", err, p.report)
	}
}

func TestNextCanaryCleansUpAfterAKilledOne(t *testing.T) {
	for _, moment := range []string{"Deploying stack", "Waiting for an alert", "Cleaning up"} {
		t.Run(moment, func(t *testing.T) {
			inWorld(t, faults{}, func(w *world) {
				p := w.newCanary()
				_ = p.at(moment, p.kill).run()
				if !slices.Contains(w.leftovers(), p.Stack()) || !strings.Contains(w.newCanary().Canary.String(), p.Stack()) {
					t.Error("the killed canary left no stack, or the next plan omits it")
				}
				w.quickCanary()
				w.wantNothingLeft()
			})
		})
	}
}

func TestSecondCanaryLeavesARunningOneAlone(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, faults{}, func(w *world) {
		p := w.newCanary().at("Running a tick", func() {
			if err := w.newCanary().run(); !errors.Is(err, errRunning) {
				t.Errorf("got %v, want %v", err, errRunning)
			}
		})
		w.check(p.run())
		p.want("", "")
		w.wantNothingLeft()
	})
}

func TestCanaryThatLostItsLockLeavesItsSuccessorAlone(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, faults{}, func(w *world) {
		first, second, ended := w.newCanary(), w.newCanary(), make(chan error)
		awake := make(chan struct{})
		first.at("Running a tick", func() {
			first.disconnected.Store(true)
			go func() { ended <- second.at("Running a tick", func() { close(awake) }).run() }()
			<-awake
			first.disconnected.Store(false)
		})
		if err := first.run(); err == nil || errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the loss of the lock", err)
		}
		w.check(<-ended)
		second.want("", "")
		w.wantNothingLeft()
	})
}

func TestCleanupIgnoresNamesOfOthersInARecord(t *testing.T) {
	inWorld(t, faults{}, func(w *world) {
		p, locks := w.newCanary(), []string{accounttest.FunctionARN + lookalike, "report"}
		for _, name := range locks {
			held, err := p.locks.TryAcquire(w.Context(), name, time.Minute)
			w.check(err)
			w.check(held.Release(w.Context()))
		}
		w.check(p.save(w.Context(), record{"0a1b2c3d", locks}))
		w.quickCanary()
		w.wantNothingLeft()
		for _, name := range locks {
			if state, err := p.locks.State(w.Context(), name); err != nil || !state.Exists {
				t.Errorf("the lock %s was deleted: %+v, %v", name, state, err)
			}
		}
	})
}

func TestTriggersFireNowAndSoonStop(t *testing.T) {
	for _, now := range []time.Time{time.Date(2027, 3, 9, 12, 30, 0, 0, time.UTC), time.Date(2026, 12, 31, 23, 59, 0, 0, time.UTC), time.Date(2028, 3, 1, 1, 0, 0, 0, time.FixedZone("", 3600))} {
		s, err := schedule.Parse(everyMinute(now), "")
		if err != nil {
			t.Fatal(err)
		}
		for minute := range 59 {
			if at := now.Add(time.Duration(minute) * time.Minute); !s.Next(at).Equal(at.Add(time.Minute)) {
				t.Errorf("%s does not fire after %s", everyMinute(now), at)
			}
		}
		ticks := 0
		for at := s.Next(now); !at.IsZero(); at = s.Next(at) {
			ticks++
		}
		if ticks > 24*60 {
			t.Errorf("%s fires %d more times", everyMinute(now), ticks)
		}
	}
}

// `make lint-template` checks the recorded template.
func TestTemplateIsRecorded(t *testing.T) {
	const file = "testdata/canary.template.json"
	c := &Canary{names: names{id: "0a1b2c3d"}}
	got, err := c.template(c.resources(true, time.Date(2027, 3, 9, 12, 30, 0, 0, time.UTC)))
	if err == nil && slices.Contains(os.Args, "-update") {
		err = os.WriteFile(file, []byte(got), 0o600)
	}
	if want, _ := os.ReadFile(file); err != nil || got != string(want) {
		t.Errorf("%s is out of date (%v): run this test with -update", file, err)
	}
}
