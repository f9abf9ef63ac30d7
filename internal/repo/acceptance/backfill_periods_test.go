package acceptance

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

var announcedPeriods = regexp.MustCompile(`calendar of (\w+)s in (\S+) redoes (.*), because`)

func TestForcedRunNamesPeriodsThatCalendarRedoes(t *testing.T) {
	const twoDays = "--from 2027-01-01 --to 2027-01-02"
	for name, test := range map[string]struct {
		schedule, zone, flags string
		want                  string // empty if the command must name no periods
	}{
		"daily":           {"cron(44 1 * * ? *)", "", twoDays, "2026-12-31 to 2027-01-01"},
		"midnight":        {"cron(0 0 * * ? *)", "", twoDays, "2026-12-31 to 2027-01-01"},
		"one tick":        {"cron(44 1 * * ? *)", "", "--tick 2027-01-02", "2027-01-01"},
		"Tokyo":           {"cron(0 4 * * ? *)", "Asia/Tokyo", twoDays, "2026-12-31 to 2027-01-01"},
		"Honolulu":        {"cron(0 4 * * ? *)", "Pacific/Honolulu", twoDays, "2026-12-31 to 2027-01-01"},
		"short day":       {"cron(0 4 * * ? *)", "Europe/Berlin", "--tick 2026-03-29", "2026-03-28"},
		"long day":        {"cron(0 4 * * ? *)", "America/New_York", "--tick 2026-11-01", "2026-10-31"},
		"weekdays":        {"cron(0 4 ? * MON-FRI *)", "", "--tick 2027-01-04", "2027-01-01 to 2027-01-03"},
		"monthly":         {"cron(0 2 1 * ? *)", "", "--from 2026-11-01 --to 2026-11-30", "2026-10"},
		"February":        {"cron(0 4 3 * ? *)", "Europe/Berlin", "--from 2026-02-01 --to 2026-03-31", "2026-01 to 2026-02"},
		"evening in UTC":  {"cron(0 19 * * ? *)", "", twoDays, "2026-12-31 to 2027-01-01"},
		"evening in Rome": {"cron(0 23 * * ? *)", "Europe/Rome", twoDays, "2026-12-31 to 2027-01-01"},
		"hourly":          {"cron(10 * * * ? *)", "", "--tick 2027-01-01T03:10:00Z", ""},
		"twice a day":     {"cron(0 2,14 * * ? *)", "", "--tick 2027-01-01T02:00:00Z", ""},
		"weekly":          {"cron(0 4 ? * MON *)", "", "--tick 2027-01-04", ""},
		"quarterly":       {"cron(0 4 1 1,4,7,10 ? *)", "", "--tick 2027-01-01", ""},
	} {
		t.Run(name, func(t *testing.T) {
			options := simulation.Options{CLI: stackCLI, Stack: true, Manual: true, Start: time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)}
			simulation.Run(t, options, func(s *simulation.Installation) {
				var runs []*singleton.Run
				f := s.DeployJob(manifest.Job{Spec: job.Spec{Name: "report", Schedule: test.schedule, TimeZone: test.zone}})
				f.Work = func(_ context.Context, run *singleton.Run) error {
					runs = append(runs, run)
					return nil
				}
				s.Want(exitOK, "run report --tick now")
				runs = nil

				out := s.Want(exitOK, "run report --force --yes "+test.flags, "with a calendar")
				named := announcedPeriods.FindStringSubmatch(out.Stderr)
				if named == nil {
					named = make([]string, 4)
				}
				if named[3] != test.want {
					s.Fatalf("named the periods %q, want %q", named[3], test.want)
				}
				if warned := strings.Contains(out.Stderr, "in another zone"); warned != (test.want != "" && test.zone == "") {
					s.Errorf("warned of other zones: %t", warned)
				}
				if test.want == "" {
					return
				}

				if got := periodsOf(s, runs, named[1], named[2]); got != test.want {
					s.Errorf("the named calendar has redone %s, want %s", got, test.want)
				}
			})
		})
	}
}

// periodsOf returns the first and the last period that a calendar gives the runs.
func periodsOf(s *simulation.Installation, runs []*singleton.Run, unit, zone string) string {
	calendar := period.Calendar{Unit: period.Day, TimeZone: zone, First: "2020-01-01"}
	if unit == "month" {
		calendar = period.Calendar{Unit: period.Month, TimeZone: zone, First: "2020-01"}
	}

	var keys []string
	for _, run := range runs {
		periods, err := calendar.Ended(run)
		s.Must(err)
		for _, p := range periods {
			keys = append(keys, p.Key)
		}
	}
	return strings.Join(slices.Compact([]string{keys[0], keys[len(keys)-1]}), " to ")
}

func TestForcedRunOfDownstreamJobUsesZoneOfUpstreamSchedule(t *testing.T) {
	simulation.Run(t, simulation.Options{CLI: stackCLI, Stack: true}, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "billing", Runtime: simulation.GoStack, Schedule: "cron(0 4 * * ? *)", Spec: `{"timeZone":"Asia/Tokyo"}`})
		s.Deploy(&simulation.Function{Name: "revenue", Runtime: simulation.GoStack, Spec: `{"after":"billing","finishWithin":"1h"}`})
		s.Pass(2 * simulation.Day)

		s.Want(exitOK, "run revenue --force --yes --tick 2000-01-04T19:00:00Z", "in Asia/Tokyo redoes 2000-01-04,")
	})
}
