package discovery_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestProblemsNameUnmonitoredSchedules(t *testing.T) {
	const weekdays, weekends, five = "cron(0 2 ? * MON-FRI *)", "cron(0 4 ? * SAT,SUN *)", "cron(0/5 * * * ? *)"
	window := func(minutes int) object { return object{"Mode": "FLEXIBLE", "MaximumWindowInMinutes": minutes} }
	a := accounttest.New()
	for _, name := range []string{"shared", "separate", "second-off", "wide", "wide-rate", "narrow"} {
		a.Adopted(name)
	}
	a.Go("native", `{"name":"native"}`)
	for function, input := range map[string]string{"shared": events.ScheduleInput, "separate": "", "second-off": events.ScheduleInput, "native": ""} {
		a.Schedule(function+"-1", weekdays, function, input)
		a.Schedule(function+"-2", weekends, function, input)
	}
	a.Schedules["second-off-2"]["State"] = "DISABLED"
	a.Schedule("wide", five, "wide", "")["FlexibleTimeWindow"] = window(15)
	a.Schedule("wide-rate", "rate(5 minutes)", "wide-rate", "")["FlexibleTimeWindow"] = window(6)
	a.Schedule("narrow", five, "narrow", "")["FlexibleTimeWindow"] = window(5)

	want := map[string]string{"shared": "shared-2 cannot", "native": "native-2 cannot", "wide": "window of 15", "wide-rate": "window of 6"}
	for _, f := range find(t, a, discovery.Query{}) {
		var got []string
		for _, p := range f.Problems() {
			if p.Code == "schedule" && p.Warning {
				got = append(got, p.Text)
			}
		}
		text, warns := want[f.Name]
		if warns != (len(got) == 1) || !strings.Contains(strings.Join(got, ""), text) {
			t.Errorf("%s: got %q, want %q", f.Name, got, text)
		}
	}
}
