package discovery_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestFindReadsFlexibleWindowInMinutes(t *testing.T) {
	a := accounttest.New()
	a.Adopted("report")
	a.Schedule("nightly", daily, "report", "")["FlexibleTimeWindow"] = object{"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 30}
	synctest.Test(t, func(t *testing.T) {
		functions, err := discovery.Find(t.Context(), a.Config(), discovery.Query{})
		if err != nil || len(functions) != 1 || len(functions[0].Triggers) != 1 {
			t.Fatalf("got %+v, %v", functions, err)
		}
		if got := functions[0].Triggers[0].Window; got != 30*time.Minute {
			t.Errorf("the window is %s, want 30m", got)
		}
	})
}
