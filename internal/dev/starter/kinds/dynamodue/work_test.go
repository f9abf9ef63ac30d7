package dynamodue

import "testing"

func TestNextMonth(t *testing.T) {
	for _, c := range []struct {
		due  string
		day  int
		want string
	}{
		{"2027-01-31", 31, "2027-02-28"},
		{"2027-02-28", 31, "2027-03-31"},
		{"2028-01-30#7", 30, "2028-02-29#7"},
		{"2027-12-05T08:00:00Z#7", 5, "2028-01-05T08:00:00Z#7"},
		{"2027-01-05", 0, "2027-02-00"}, // the outbox rejects this date before the call
	} {
		if got := nextMonth(c.due, c.day); got != c.want {
			t.Errorf("nextMonth(%q, %d) = %q, want %q", c.due, c.day, got, c.want)
		}
	}
}
