//go:build compat

package compat

// lastWithoutReminders erases the fields of reminders and relapses whenever it rewrites a record.
const lastWithoutReminders = "159795e6"

// mixedRelapses continues mixedObservers. The two observers take turns during an open incident.
const mixedRelapses = `
// sent counts the alerts of a simulation.
type sent struct {
	pages                         string // the times and states of the trigger events, except those of relapses
	relapses, reminders, messages int
	open                          bool
}

// takeTurns runs an hourly job, with a check after each tick. The letters of turns repeat, and select the released
// or the current observer for each check.
func takeTurns(t *testing.T, turns string, hours int, fails func(hour int) bool) (got sent) {
	simulation.Run(t, simulation.Options{Manual: true}, func(s *simulation.Installation) {
		observers := map[byte]func(context.Context, []byte) error{'r': released(s), 'c': nil}
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.Must(s.Check())

		for hour := range hours {
			s.Until(minute(hour * 60))
			s.OtherObserver = observers[turns[hour%len(turns)]]
			f.Fails = fails(hour)
			s.Fire(f.Name, minute(hour*60))
			s.Until(minute(hour*60 + 10))
			s.Must(s.Check())
		}

		for _, e := range s.Alerts() {
			switch {
			case e.Action != alert.Trigger:
			case strings.HasPrefix(e.Cause, "a new problem after"):
				got.relapses++
			default:
				got.pages += e.At.UTC().Format("02 15:04 ") + e.State + "; "
			}
		}
		for _, m := range s.Messages() {
			got.messages++
			if strings.Contains(m.Text, "reminder of a problem") {
				got.reminders++
			}
		}
		got.open = len(s.OpenIncidents()) > 0
	})
	return got
}

// The job completes every third tick, so its second incident has no quiet hour until the failures end.
func TestFlappingJobGetsReleasedAlertsAndOneRelapse(t *testing.T) {
	const hours = 24
	flaps := func(hour int) bool { return hour%3 != 0 && hour < hours-3 }
	want := takeTurns(t, "r", hours, flaps)
	if want.pages == "" || want.open {
		t.Fatalf("the released observer alone sent %+v, want pages and their resolves", want)
	}
	want.relapses = 1
	want.messages++

	for _, turns := range []string{"c", "rc", "cr", "rrcc", "rrrrrccccc"} {
		if got := takeTurns(t, turns, hours, flaps); got != want {
			t.Errorf("turns %s:\ngot  %+v\nwant %+v", turns, got, want)
		}
	}
}

// The record of a job that stays broken does not change, so the released observer does not rewrite it.
func TestBrokenJobGetsReleasedAlertsAndReminders(t *testing.T) {
	const hours = 56
	broken := func(hour int) bool { return hour > 0 }
	want := takeTurns(t, "r", hours, broken)
	if !want.open {
		t.Fatalf("the released observer alone sent %+v, want an open incident", want)
	}
	want.reminders = 2
	want.messages += 2

	for _, turns := range []string{"rc", "cr"} {
		if got := takeTurns(t, turns, hours, broken); got != want {
			t.Errorf("turns %s:\ngot  %+v\nwant %+v", turns, got, want)
		}
	}
}
`
