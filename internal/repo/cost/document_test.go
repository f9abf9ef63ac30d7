package cost

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The list prices that docs/cost.md goes by, in dollars for a million.
const (
	writeUnit  = 0.625
	readUnit   = 0.125
	gbSecond   = 13.3334
	invocation = 0.20
	event      = 1.00

	kept = event + invocation + writeUnit // an event on its way to the history
)

// documented fails unless docs/cost.md has a table with exactly these rows. The failure prints
// them, to be put there.
func documented(t *testing.T, rows ...string) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/cost.md")
	if err != nil {
		t.Fatal(err)
	}
	if table := strings.Join(rows, "\n"); !strings.Contains(string(text), "---|\n"+table+"\n\n") {
		t.Errorf("docs/cost.md has no table with the rows\n%s", table)
	}
}

func TestThePricesAreThoseOfTheSums(t *testing.T) {
	documented(t,
		fmt.Sprintf("| a million write units of DynamoDB | $%.3f |", writeUnit),
		fmt.Sprintf("| a million read units of DynamoDB | $%.3f |", readUnit),
		fmt.Sprintf("| a million GB-seconds of Lambda | $%.4f |", gbSecond),
		fmt.Sprintf("| a million invocations | $%.2f |", invocation),
		fmt.Sprintf("| a million events on a bus | $%.2f |", event),
		"| an alarm for a month | $0.10 |",
		"| a metric for a month | $0.30 |",
		"| a dashboard for a month, beyond three of up to 50 metrics | $3.00 |",
	)
}

// measured are the medians of a policy in docs/jobs.md, which a test of singleton measures:
// write units, read units and leases of waiting.
var measured = regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (alive|dead) \\| `\\w+` \\| [^|]+ \\| ([\\d.]+), [^|]+ \\| ([\\d.]+), [^|]+ \\| ([\\d.]+), ")

func TestWhatAPolicyCostsIsSummedUp(t *testing.T) {
	text, err := os.ReadFile("../../../docs/jobs.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for _, m := range measured.FindAllStringSubmatch(string(text), -1) {
		var n [3]float64
		for i := range n {
			if n[i], err = strconv.ParseFloat(m[3+i], 64); err != nil {
				t.Fatal(err)
			}
		}
		units := n[0]*writeUnit + n[1]*readUnit
		waiting := n[2] * report.Lease.Seconds() * job.DefaultMemoryMB / 1024 * gbSecond
		rows[m[1]+" "+m[2]] = fmt.Sprintf("| `%s` | %s | $%.2f | $%.2f | $%.2f |", m[1], m[2], units, waiting, units+waiting)
	}
	documented(t, rows["skip_when_alive alive"], rows["skip_at_once alive"], rows["queue alive"], rows["supersede alive"], rows["wait alive"], rows["skip_when_alive dead"])
}

func TestWhatTheJobsCostAMonthIsSummedUp(t *testing.T) {
	var rows []string
	for _, j := range []struct {
		job.Spec
		works time.Duration
		units float64 // for the lock
	}{
		{functions.OrderSweeper, time.Second, 2},
		{functions.NightlyReport, time.Minute, 4 + float64(time.Minute/(functions.NightlyReport.Lease/3))}, // its Commit and its renewals
		{functions.CacheRefresh, time.Second, 2},
	} {
		n := ticks(t, j.Spec)
		millions := float64(n) / 1e6
		lock := millions * j.units * writeUnit
		function := millions * (invocation + j.works.Seconds()*float64(j.MemoryMB)/1024*gbSecond)
		history := millions * 2 * kept
		rows = append(rows, fmt.Sprintf("| %s | %d | %g s | %d MB | $%.3f | $%.3f | $%.3f | $%.3f |", j.Name, n, j.works.Seconds(), j.MemoryMB, lock, function, history, lock+function+history))
	}
	documented(t, rows...)
}

// ticks counts those of 30 days.
func ticks(t *testing.T, spec job.Spec) int {
	t.Helper()
	s, err := schedule.Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	begin := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	n := 0
	for at := s.Next(begin); !at.After(begin.AddDate(0, 0, 30)); at = s.Next(at) {
		n++
	}
	return n
}
