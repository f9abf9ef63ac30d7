package health

import "testing"

func TestRangeContinuesOnlyWithAlikeNextTick(t *testing.T) {
	times := timetableOf(cronEveryHour, false)
	for _, c := range []struct {
		name string
		edit func(*missedTick)
		want bool
	}{
		{"alike", func(*missedTick) {}, true},
		{"other cause", func(m *missedTick) { m.cause = CauseFailed }, false},
		{"blocked", func(m *missedTick) { m.mayHaveRun = true }, false},
		{"waived", func(m *missedTick) { m.waived = true }, false},
		{"passed", func(m *missedTick) { m.passed = clockAt(3) }, false},
		{"other schedule", func(m *missedTick) { m.times = timetableOf("rate(1 hour)", false) }, false},
		{"other trigger type", func(m *missedTick) { m.times = timetableOf(cronEveryHour, true) }, false},
		{"not the next tick", func(m *missedTick) { m.due = clockAt(3) }, false},
	} {
		next := missedTick{due: clockAt(2), times: times}
		c.edit(&next)
		if got := (MissedTicks{Last: clockAt(1), times: times}).continuesWith(next, nil); got != c.want {
			t.Errorf("%s: continues = %t, want %t", c.name, got, c.want)
		}
	}
}
