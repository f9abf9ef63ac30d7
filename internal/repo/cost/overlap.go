package cost

import "github.com/solotick/solotick/lockkit/singleton/job"

// Spread summarizes repeated measurements.
type Spread struct{ Median, Max float64 }

// Overlap is the expected cost of a run that arrives after another run acquired the lock.
type Overlap struct {
	Policy   job.Policy
	Holder   string // "alive", "dead" or "released"
	Outcome  string
	Requests Spread
	Writes   Spread // capacity units
	Reads    Spread // capacity units
	Wait     Spread // in multiples of the lease duration
}

// Overlaps returns the expected cost of each policy, for a 30-second lease and a five-minute
// timeout. The tests of package singleton verify these values.
func Overlaps() []Overlap {
	return []Overlap{
		{job.SkipWhenAlive, "alive", "skipped", Spread{2, 2}, Spread{1, 1}, Spread{1, 1}, Spread{0.19, 0.33}},
		{job.SkipWhenAlive, "dead", "completed", Spread{5, 5}, Spread{3, 3}, Spread{2, 2}, Spread{1.00, 1.00}},
		{job.SkipWhenAlive, "released", "completed", Spread{2, 2}, Spread{2, 2}, Spread{0, 0}, Spread{0.00, 0.00}},
		{job.SkipAtOnce, "alive", "skipped", Spread{1, 1}, Spread{1, 1}, Spread{0, 0}, Spread{0.00, 0.00}},
		{job.SkipAtOnce, "dead", "completed", Spread{5, 5}, Spread{3, 3}, Spread{2, 2}, Spread{1.00, 1.00}},
		{job.SkipAtOnce, "released", "completed", Spread{2, 2}, Spread{2, 2}, Spread{0, 0}, Spread{0.00, 0.00}},
		{job.Wait, "alive", "skipped", Spread{31, 31}, Spread{1, 1}, Spread{30, 30}, Spread{9.90, 9.90}},
		{job.Wait, "dead", "completed", Spread{5, 5}, Spread{3, 3}, Spread{2, 2}, Spread{1.00, 1.00}},
		{job.Wait, "released", "completed", Spread{2, 2}, Spread{2, 2}, Spread{0, 0}, Spread{0.00, 0.00}},
		{job.Queue, "alive", "queued", Spread{3, 3}, Spread{2, 2}, Spread{1, 1}, Spread{0.19, 0.33}},
		{job.Queue, "dead", "completed", Spread{6, 6}, Spread{4, 4}, Spread{2, 2}, Spread{1.00, 1.00}},
		{job.Queue, "released", "completed", Spread{2, 2}, Spread{2, 2}, Spread{0, 0}, Spread{0.00, 0.00}},
		{job.Supersede, "alive", "completed", Spread{5, 5}, Spread{4, 4}, Spread{1, 1}, Spread{0.19, 0.33}},
		{job.Supersede, "dead", "completed", Spread{6, 6}, Spread{4, 4}, Spread{2, 2}, Spread{1.00, 1.00}},
		{job.Supersede, "released", "completed", Spread{2, 2}, Spread{2, 2}, Spread{0, 0}, Spread{0.00, 0.00}},
	}
}
