package invoke

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/playground"
)

func TestJobWithAfterRunsAlone(t *testing.T) {
	for name, run := range map[string]func(Options) (bool, error){
		"once": func(o Options) (bool, error) { return Local(t.Context(), o) },
		"dates": func(o Options) (bool, error) {
			return Dates(t.Context(), o, playground.Dates{From: "2030-01-01", To: "2030-01-01"})
		},
	} {
		o, log, response := longOptions(t, "correct", time.Hour, 0)
		f := &o.Functions[0]
		f.Spec.After, f.Env[describe.Spec] = "import", `{"retries": 0, "finishWithin": "1h", "after": "import"}`
		if ok, err := run(o); !ok || err != nil {
			t.Errorf("%s: %v, %v\n%s%s", name, ok, err, log, response)
		}
	}
}
