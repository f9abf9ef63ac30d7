//go:build compat

package compat

// mixedOutages continues mixedObservers. The released observer rewrites the records during a part of an outage.
const mixedOutages = `
func TestOutageReportSurvivesReleasedObserver(t *testing.T) {
	edit := func(s *simulation.Installation, f *simulation.Function, n int) {
		switch n {
		case 125:
			s.Disable(f.Name)
		case 145:
			s.Reschedule(f, simulation.Hourly)
		case 205:
			s.Enable(f.Name)
		}
	}
	rollBack := func(s *simulation.Installation, f *simulation.Function, n int) {
		f.Crashes = n == 115
		switch n {
		case 125:
			s.RollBackAlias(f)
		case 205:
			s.Deploy(f)
		}
	}

	const onlyDueTick = "1 tick was due while the trigger was off, and did not complete: 2000-01-03T05:00:00Z"
	duringEdit := onlyDueTick
	if release == "36a2b87e" || release == "cdc0d416" { // these observers do not record the edit
		duringEdit = "omit any tick that was not due"
	}

	for name, c := range map[string]struct {
		schedule string
		act      func(*simulation.Installation, *simulation.Function, int)
		from, to int // the minutes of the released observer
		want     string
	}{
		"before an edit":  {simulation.Nightly, edit, 5, 135, onlyDueTick},
		"after an edit":   {simulation.Nightly, edit, 155, 205, onlyDueTick},
		"during an edit":  {simulation.Nightly, edit, 5, 205, duringEdit},
		"during a bypass": {simulation.Hourly, rollBack, 5, 205, "may not have run: 2000-01-03T04:00:00Z;"},
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "export", Schedule: c.schedule, Alias: "live"})
				for n := 5; n <= 215; n += 10 {
					s.Until(minute(n))
					c.act(s, f, n)

					switch n {
					case c.from:
						s.OtherObserver = released(s)
					case c.to:
						s.OtherObserver = nil
					}
				}

				if text := fmt.Sprint(s.Messages()); !strings.Contains(text, c.want) {
					s.Errorf("%q not found in %s", c.want, text)
				}
			})
		})
	}
}
`
