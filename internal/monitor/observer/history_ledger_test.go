package observer_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestFailedTickStaysVisibleUntilRerun(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(nightlyCron)
		f.fire(j, 20*second, nil)
		f.fire(j, day+20*second, errExport)
		f.checkAt(day+4*minute, "export is failing")
		f.checkAt(day+hour, "export is overdue")
		f.wantMissed(j)
		f.fire(j, 2*day+20*second, nil)

		recovery := f.checkAt(2*day+10*minute, "export recovered")
		status, statusText := f.status(j)
		diagnosis, whyText := f.why(j, "")
		for _, text := range []string{recovery, statusText, whyText} {
			f.Log(text)
			f.contains(text, "1 tick was missed: 2000-01-04", " (failed)", health.NeedsEventTime, "--tick 2000-01-04T02:00:00Z --force")
		}
		encoded, err := json.Marshal([]any{status, diagnosis})
		f.Must(err)
		const field = `"missed":[{"first":"2000-01-04T02:00:00Z","last":"2000-01-04T02:00:00Z","count":1,"cause":"failed","expected":false}]`
		if strings.Count(string(encoded), field) != 2 || status.Gap != nil || strings.Contains(whyText, "Nothing to do") {
			f.Errorf("got %s", encoded)
		}
		for at, want := range map[string]int{"2000-01-03": 0, "2000-01-04": 1, "2000-01-05": 0} {
			if d, text := f.why(j, at); len(d.Missed) != want || (strings.Contains(text, "was missed") && strings.Contains(text, health.NeedsEventTime)) != (want == 1) {
				f.Errorf("why --at %s:\n%s", at, text)
			}
		}

		f.fire(j, 3*day, nil)
		f.checkAt(3*day + hour) // the recovery has named the tick
		f.runManually(j, night.Add(day), true, errExport)
		f.runManually(j, night, true, nil)
		f.wantMissed(j, "24h0m0s failed")
		f.runManually(j, night.Add(day+20*second), true, nil)
		f.wantMissed(j)
	})
}

func TestMissedTickDoesNotExpire(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt("cron(0 2 3,4,5 1 ? *)")
		f.fire(j, 0, nil)
		f.fire(j, 2*day, nil)
		until(300 * day)
		f.check()
		f.wantMissed(j, "24h0m0s")
	})
}

func TestMissedTicksOfEachKindOfSchedule(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	type run struct {
		at     time.Duration
		result error
		manual bool
	}
	ok := func(times ...time.Duration) (runs []run) {
		for _, at := range times {
			runs = append(runs, run{at: at})
		}
		return runs
	}
	const everyMinute = "cron(* * * * ? *)"
	for name, c := range map[string]struct {
		expression, spec string
		runs             []run
		want             []string
	}{
		"rule fires at any second":           {everyMinute, "", ok(second, 119*second, 150*second, 181*second), nil},
		"rule slips into the next minute":    {everyMinute, "", ok(58*second, 121*second, 178*second, 238*second), nil},
		"rule is late, and then on time":     {everyMinute, "", ok(5*second, 125*second, 170*second, 205*second), nil},
		"rule loses one minute":              {everyMinute, "", ok(20*second, 140*second, 200*second), []string{"1m0s"}},
		"rule fails, and then fires early":   {everyMinute, "", []run{{at: 55 * second}, {at: 90 * second, result: errExport}, {at: 125 * second}}, []string{"1m0s failed"}},
		"late rule fails":                    {everyMinute, "", []run{{at: 58 * second}, {at: 121 * second, result: errExport}, {at: 180 * second}}, []string{"1m0s failed"}},
		"hourly rule is minutes late":        {hourlyCron, "", ok(0, hour+7*minute, 2*hour), nil},
		"rate of a minute at any second":     {"rate(1 minute)", "", ok(second, 119*second, 150*second), nil},
		"rate varies by seconds":             {"rate(1 hour)", "", ok(17*minute, 77*minute+50*second, 137*minute), nil},
		"rate is minutes late":               {"rate(1 hour)", "", ok(17*minute, 85*minute, 137*minute), nil},
		"rate loses two ticks":               {"rate(1 hour)", "", ok(17*minute+9*second, 197*minute), []string{"1h17m0s+1"}},
		"rate restarts with another phase":   {"rate(1 hour)", "", ok(17*minute, 120*minute), nil},
		"rate has only manual runs":          {"rate(1 hour)", "", []run{{at: 0, manual: true}, {at: 3 * hour, manual: true}}, nil},
		"manual run takes the rate's phase":  {"rate(1 hour)", "", []run{{at: 17 * minute}, {at: 150 * minute, manual: true}}, []string{"1h17m0s"}},
		"rate continues after a manual run":  {"rate(1 hour)", "", []run{{at: 17 * minute}, {at: 40 * minute, manual: true}, {at: 137 * minute}}, []string{"1h17m0s"}},
		"manual run follows a rate closely":  {"rate(1 hour)", "", []run{{at: 17 * minute}, {at: 17*minute + 30*second, manual: true}}, nil},
		"manual run covers the newest tick":  {hourlyCron, "", []run{{at: 0}, {at: 150 * minute, manual: true}, {at: 3 * hour}}, []string{"1h0m0s"}},
		"manual run precedes the rule":       {hourlyCron, "", []run{{at: 0}, {at: 2*hour + 5*second, manual: true}, {at: 2*hour + 40*second}}, []string{"1h0m0s"}},
		"first recorded run fails":           {hourlyCron, "", []run{{at: hour, result: errExport}, {at: 3 * hour}}, []string{"0s", "1h0m0s failed", "2h0m0s"}},
		"first recorded run completes":       {hourlyCron, "", ok(3 * hour), []string{"0s+2"}},
		"CatchUp shortens the interval":      {hourlyCron, `{"catchUp":"90m"}`, ok(0, 4*hour), []string{"1h0m0s+2"}},
		"FinishWithin catches up":            {hourlyCron, `{"finishWithin":"1h"}`, ok(0, 3*hour), nil},
		"weekend is not due":                 {"cron(0 2 ? * MON,FRI *)", "", ok(0, 4*day, 7*day), nil},
		"minute rule is down for three days": {everyMinute, "", ok(0, 3*day), []string{"1m0s+4318"}},
	} {
		t.Run(name, func(t *testing.T) {
			inMonitoring(t, func(f *stepped) {
				until(-30 * second)
				j := f.adopt(c.expression, "SOLOTICK_SPEC="+c.spec)
				for _, r := range c.runs {
					if until(r.at); r.manual {
						f.runManually(j, time.Now(), false, r.result)
					} else {
						f.fire(j, r.at, r.result)
					}
				}
				time.Sleep(3 * minute)
				if f.wantMissed(j, c.want...); len(f.Held) > 0 {
					f.Errorf("the observer rejects an event: %v", f.DeliverHeld())
				}
			})
		})
	}
}

// In 2000, Berlin's clocks skipped 02:30 on March 26 and repeated it on October 29.
func TestMissedTicksFollowTimeZone(t *testing.T) {
	t.Parallel()
	for want, ticks := range map[string][2]string{
		"2000-03-25T01:30:00Z": {"2000-03-24T01:30:00Z", "2000-03-27T00:30:00Z"},
		"2000-10-29T00:30:00Z": {"2000-10-28T00:30:00Z", "2000-10-30T01:30:00Z"},
	} {
		inMonitoring(t, func(f *stepped) {
			f.Account.Adopted("export")
			s := f.Account.Schedule("due", "cron(30 2 * * ? *)", "export", "")
			s["ScheduleExpressionTimezone"], s["FlexibleTimeWindow"] = "Europe/Berlin", accounttest.Object{"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 240}
			first, err := time.Parse(time.RFC3339, ticks[0])
			f.Must(err)
			time.Sleep(time.Until(first) - hour)
			f.check()
			j := f.job("export")
			for _, text := range ticks {
				tick, err := time.Parse(time.RFC3339, text)
				f.Must(err)
				time.Sleep(time.Until(tick) + 3*hour)
				f.invoke(j, events.Tick{Time: tick}, nil)
			}
			if status, text := f.status(j); len(status.Missed) != 1 || status.Missed[0].String() != want {
				f.Errorf("want %s to be missed:\n%s", want, text)
			}
		})
	}
}

func TestOnlyAdoptedTriggerWithTicksHasMissedTicks(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.Account.Adopted("export", trigger.InputsVariable+`=[{"all":true}]`)
		f.Account.Rule("first", hourlyCron, "export", "")
		f.Account.Rule("second", "cron(0 0/3 * * ? *)", "export", "")
		f.Account.Rule("constant", hourlyCron, "export", `{"all":true}`)
		f.Account.Go("native", `{"name":"native","timeout":"30s","lease":"5s"}`)
		f.Account.Rule("native", hourlyCron, "native", "")
		until(hour - minute)
		f.check()
		_, jobs := f.Client()
		for _, at := range []time.Duration{hour, 4 * hour} {
			for _, j := range jobs {
				f.fire(j, at, nil)
			}
		}
		for _, j := range jobs {
			f.wantMissed(j, map[string][]string{"export#rule/first": {"2h0m0s+1"}}[j.Name()]...)
		}
	})
}

func TestLostEventsInventNoMissedTicks(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		for n := range 6 {
			f.Copies = func(events.Detail) int { return map[bool]int{true: 1}[n%3 == 2] }
			f.fire(j, time.Duration(n)*hour, nil)
		}
		f.checkAt(5*hour + 10*minute)
		f.wantMissed(j)
	})
}

func TestMissedTicksIgnoreOrderAndDuplicatesOfEvents(t *testing.T) {
	t.Parallel()
	for _, reversed := range []bool{false, true} {
		inMonitoring(t, func(f *stepped) {
			j := f.adopt(hourlyCron)
			f.fire(j, 0, nil)
			f.held = true
			f.fire(j, 3*hour, nil)
			f.runManually(j, night.Add(hour), true, nil)
			if reversed {
				slices.Reverse(f.Held)
			}
			f.Held = slices.Concat(f.Held, f.Held[:2])
			f.flush()
			f.wantMissed(j, "2h0m0s")
		})
	}
}

func TestNothingIsMissedBeforeUpgradeOrScheduleChange(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.forget(j)
		f.fire(j, 0, nil)
		f.fire(j, 2*hour, nil)
		until(3*hour + 30*minute)
		f.wantMissed(j) // the observer is older than the CLI
		f.check()
		f.fire(j, 5*hour, nil)
		f.wantMissed(j, "4h0m0s")

		f.Account.Rules["due"]["State"] = "DISABLED"
		f.check()
		until(8*hour + 30*minute)
		f.runManually(j, time.Now(), false, nil)
		f.wantMissed(j, "4h0m0s")
		until(10*hour + 30*minute)
		f.Account.Rules["due"]["State"] = "ENABLED"
		f.check()
		f.fire(j, 11*hour, nil)
		missed := []string{"4h0m0s", "6h0m0s+1 disabled", "9h0m0s+1 disabled"}
		f.wantMissed(j, missed...)

		f.Account.Rule("due", "cron(30 0/3 * * ? *)", "export", "")
		f.fire(j, 13*hour+30*minute, nil) // the observer still expects hourly ticks
		f.wantMissed(j, missed...)
		f.check()
		f.fire(j, 19*hour+30*minute, nil)
		f.wantMissed(j, append(missed, "16h30m0s")...)
	})
}

func TestMissedTicksAlertAtMostDaily(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-minute)
		j := f.adopt("cron(0/5 * * * ? *)")
		f.fire(j, 0, nil)
		f.fire(j, 10*minute, nil)
		f.contains(f.checkAt(11*minute, "export missed ticks"), "2000-01-03T02:05:00Z", health.NeedsEventTime)
		f.checkAt(12 * minute)
		f.fire(j, 20*minute, nil)
		f.checkAt(21 * minute)
		f.fire(j, day+5*minute, nil)
		f.checkAt(day + 10*minute)
		f.contains(f.checkAt(day+11*minute, "export missed ticks"), "286 ticks", "2000-01-03T02:15:00Z")
		f.checkAt(day + 12*minute)
	})
}

func TestRecoveryWaitsForEventOfCompletion(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.checkAt(90*minute, "export is overdue")
		f.held = true
		f.fire(j, 2*hour, nil)
		f.checkAt(2*hour + second)
		f.flush()
		f.contains(f.checkAt(2*hour+10*minute, "export recovered"), "missed: 2000-01-03T03:00:00Z")
	})
}

// The observer of solotick up checks every few seconds.
func TestRecoveryNamesMissedTickDespiteFrequentChecks(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt("cron(* * * * ? *)")
		f.fire(j, 0, nil)
		for tick := minute; tick <= 8*minute; tick += minute {
			f.fire(j, tick, errExport)
		}
		f.checkAt(8*minute+5*second, "export is failing")
		f.fire(j, 9*minute, nil)
		f.contains(f.checkAt(9*minute+5*second, "export recovered"), "missed: 2000-01-03T02:01:00Z to 2000-01-03T02:08:00Z (failed)")
		f.checkAt(9*minute + 10*second)
		f.fire(j, 10*minute, nil)
		f.fire(j, 11*minute, nil)
		f.checkAt(11*minute + 10*second)
	})
}

func TestPausedTicksAreMissedWithoutAlert(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	for _, c := range []struct{ expires, eventsLost bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			inMonitoring(t, func(f *stepped) {
				j := f.adopt(hourlyCron)
				f.fire(j, 0, nil)
				f.Copies = func(d events.Detail) int {
					return map[bool]int{true: 1}[!c.eventsLost || d.About().Tick.Equal(night.Add(3*hour))]
				}
				until(30 * minute)
				resume := f.pause(j, map[bool]time.Duration{true: 2 * hour}[c.expires])
				f.fire(j, hour, nil)
				f.checkAt(90 * minute)
				f.wantMissed(j, "1h0m0s paused")
				if until(150 * minute); !c.expires {
					resume()
				}
				f.checkAt(160 * minute)
				f.wantMissed(j, "1h0m0s+1 paused")
				f.fire(j, 3*hour, nil)
				f.checkAt(190 * minute)
				f.wantMissed(j, "1h0m0s+1 paused")
				if status, text := f.status(j); !status.Missed[0].Expected || status.HasProblem() {
					f.Errorf("a pause is a problem:\n%s", text)
				}
			})
		})
	}
}

func TestPauseDoesNotExcuseEarlierMissedTick(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		until(90 * minute)
		resume := f.pause(j, 0)
		until(150 * minute)
		resume()
		f.fire(j, 3*hour, nil)
		f.wantMissed(j, "1h0m0s", "2h0m0s paused")
		f.contains(f.checkAt(190*minute, "export missed ticks"), "--tick 2000-01-03T03:00:00Z --force")
	})
}

func TestSkipPolicyAlertsOnlyForFailedTicks(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		until(-minute)
		j := f.adopt("cron(0/5 * * * ? *)", `SOLOTICK_SPEC={"policy":"skip_at_once"}`)
		f.fire(j, 0, nil)
		until(5 * minute)
		lease, err := f.Locks.Acquire(f.Context(), j.Spec.Name, minute)
		f.Must(err)
		if got := f.invoke(j, events.Tick{Time: time.Now()}, nil); got != singleton.Skipped {
			f.Fatalf("got the outcome %s", got)
		}
		f.Must(lease.Release(f.Context()))
		f.fire(j, 15*minute, nil)
		f.checkAt(19 * minute)
		f.wantMissed(j, "5m0s skipped", "10m0s")
		f.fire(j, 20*minute, errExport)
		f.fire(j, 25*minute, nil)
		f.checkAt(26*minute, "export missed ticks")
	})
}

func TestSuggestedRangeRerunsExactlyTheMissedTicks(t *testing.T) {
	t.Parallel()
	for _, expression := range []string{"cron(17 * * * ? *)", "rate(1 hour)"} {
		inMonitoring(t, func(f *stepped) {
			j := f.adopt(expression)
			f.fire(j, 17*minute+10*second, nil)
			f.fire(j, 4*hour+17*minute+10*second, nil)
			f.fire(j, 5*hour+17*minute+40*second, nil)
			c, _ := f.Client("export")
			report, err := c.Report(f.Context(), j)
			f.Must(err)
			n := report.Unfinished().Entries[0].Notice()
			from, fromErr := c.Tick(f.Context(), j, n.Flags[1])
			to, toErr := c.Tick(f.Context(), j, n.Flags[3])
			ticks, err := c.Ticks(f.Context(), j, from, to)
			if fromErr != nil || toErr != nil || err != nil || len(ticks) != 3 {
				f.Fatalf("%q selects %v: %v, %v, %v", n.Flags, ticks, fromErr, toErr, err)
			}
			for _, tick := range ticks {
				f.runManually(j, tick, true, nil)
			}
			f.wantMissed(j)
		})
	}
}

func TestUnreadableMissedTicksAreNotReportedAsNone(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.checkAt(90*minute, "export is overdue")
		f.fire(j, 2*hour, nil)
		until(130 * minute)
		allow := f.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1, Match: func(r dynamotest.FaultRequest) bool {
			return strings.Contains(string(r.Body), "#missed")
		}})
		c, jobs := f.Client()
		_, warnings, err := status.Read(f.Context(), c, jobs)
		f.Must(err)
		_, text := f.why(j, "")
		f.contains(fmt.Sprint(warnings, text), "missed ticks are unknown", "Missed ticks are unknown")
		f.TakeMessages()
		if err := f.Observer.Handle(f.Context(), json.RawMessage(`{"overdue":[]}`)); err == nil || len(f.Messages()) > 0 {
			f.Errorf("got the error %v and the messages %v", err, f.Messages())
		}
		allow()
		f.contains(f.checkAt(140*minute, "export recovered"), "1 tick was missed")
	})
}

// The roles of existing installations allow only these requests for the history's partition key.
func TestMissedTicksNeedNoNewPermission(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.held = true
		f.fire(j, 3*hour, nil)
		f.runManually(j, night.Add(hour), true, nil)
		remove := f.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1, Match: func(r dynamotest.FaultRequest) bool {
			history := strings.Contains(string(r.Body), `"RUN#`) && slices.Contains([]string{"GetItem", "PutItem", "Query"}, r.Operation)
			return !history && (r.Operation != "GetItem" || !strings.Contains(string(r.Body), `"LOCK#`))
		}})
		f.flush()
		remove()
		f.wantMissed(j, "2h0m0s")
	})
}

func TestHealthyTickCostsObserverNoLockRequest(t *testing.T) {
	t.Parallel()
	for _, expression := range []string{hourlyCron, "rate(1 hour)"} {
		inMonitoring(t, func(f *stepped) {
			j := f.adopt(expression)
			f.fire(j, 0, nil)
			f.fire(j, hour, nil)
			var got []string
			f.DB.Inject(dynamotest.Fault{Count: -1, Match: func(r dynamotest.FaultRequest) bool {
				got = append(got, r.Operation+map[bool]string{true: " lock"}[strings.Contains(string(r.Body), "LOCK#")])
				return false
			}})
			f.held = true
			f.fire(j, 2*hour, nil)
			f.flush()
			slices.Sort(got)
			// The other GetItem is the hourly read of the job's retention. The Query reads the stored long jobs.
			if want := []string{"GetItem", "GetItem", "PutItem", "PutItem", "Query", "UpdateItem lock", "UpdateItem lock"}; !slices.Equal(got, want) {
				f.Errorf("%s: got the requests %q, want %q", expression, got, want)
			}
		})
	}
}
