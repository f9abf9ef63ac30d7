package discovery_test

import (
	"fmt"
	"testing"
	"time"
)

// The observer stores the position, which has a key for each list that a search did not finish.
func TestStoredFormatOfPosition(t *testing.T) {
	for list, add := range map[string]func(s *series, name string){
		"rules":               func(s *series, name string) { s.account.Rule(name, daily, "report", "") },
		"schedules of report": func(s *series, name string) { s.account.Schedule(name, daily, "report", "") },
		"adopted": func(s *series, name string) {
			s.account.Adopted(name)
			s.account.Schedule(name, daily, name, "")
		},
		"upstream": func(s *series, name string) {
			s.account.Adopted(name)
			s.account.Schedule(name, daily, name, "")
			s.account.Adopted("after-"+name, `SOLOTICK_SPEC={"finishWithin": "1h", "after": "`+name+`"}`)
		},
		"unadopted": func(s *series, name string) {
			s.account.Function(name)
			s.account.Function(name + ":live")
			s.account.Schedule(name, daily, name+":live", "")
		},
	} {
		inSeries(t, 2*time.Second, func(s *series) {
			s.account.Adopted("report")
			for i := range 100 {
				add(s, fmt.Sprint("job-", i))
			}

			s.run(1)
			if s.last.Next[list] == "" {
				t.Errorf("the position %v has no key %q", s.last.Next, list)
			}
		})
	}
}
