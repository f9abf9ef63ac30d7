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

func TestReleasedObserverSendsMessagesThatWereLeft(t *testing.T) {
	if release == "36a2b87e" {
		return // that observer has no commands for an outage
	}

	simulation.Run(t, simulation.Options{Manual: true}, func(s *simulation.Installation) {
		names := strings.Fields("a b c d e f g h")
		each := func(at int, do func(name string)) {
			s.Until(minute(at))
			for _, name := range names {
				do(name)
			}
		}

		each(-5, func(name string) { s.Deploy(&simulation.Function{Name: name, Schedule: simulation.Hourly}) })
		s.Must(s.Check())
		each(0, func(name string) { s.Fire(name, minute(0)) })
		each(10, s.Disable)
		s.Must(s.Check())
		s.TakeMessages()

		each(200, s.Enable)
		ctx, cancel := context.WithTimeout(s.Context(), 3*time.Second) // enough for one turn
		defer cancel()
		s.Must(s.Observer.Handle(ctx, []byte("{\"overdue\":[]}")))
		if sent := len(s.Messages()); sent != alert.MessagesPerTurn {
			s.Errorf("the first check sent %d messages, want %d", sent, alert.MessagesPerTurn)
		}

		s.OtherObserver = released(s)
		for _, at := range []int{210, 220} {
			s.Until(minute(at))
			s.Must(s.Check())
		}

		for _, name := range names {
			reports := 0
			for _, m := range s.Messages() {
				if strings.Contains(m.Text, " run "+name+" ") {
					reports++
				}
			}
			if reports != 1 {
				s.Errorf("%s got its commands %d times, want 1", name, reports)
			}
		}
		if open := s.OpenIncidents(); len(open) > 0 {
			s.Errorf("open incidents: %v", open)
		}
	})
}
`
