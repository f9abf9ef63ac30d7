package describe

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

const meant = `{"after": "import", "finishWithin": "6h"}`

var corrections = map[string]string{
	`{"after": ["import"], "finishWithin": "6h"}`:       meant,
	`{"after": "import", "finishWithin": "6 hours"}`:    meant,
	`{"after": "import", "finishWithin": "PT6H"}`:       meant,
	`{"after": "import", "finishWithin": "6H"}`:         meant,
	`{"after": "import", "finish_within": "6h"}`:        meant,
	`{“after”: “import”, “finishWithin”: “6h”}`:         meant,
	`{'after': 'import', 'finishWithin': '6h'}`:         meant,
	`{"after": "import", "finishWithin": "6h",}`:        meant,
	`{after: "import", finishWithin: "6h"}`:             meant,
	"\ufeff" + meant:                                    meant,
	`{'after': ['a', 'b',], 'finish-within': 'P1DT2H'}`: `{"after": "a, b", "finishWithin": "26h"}`,
	`{"finishWithin": "1d", "partitions": "4"}`:         `{"finishWithin": "24h", "partitions": 4}`,
	`{"lease": "20 seconds", "reserve": "1500ms"}`:      `{"lease": "20s", "reserve": "1500ms"}`,
	`{"finishWithin": "P1M"}`:                           "",
	`{"catchUp": "1M"}`:                                 "",
	`{"catchUp": "1 M 2d"}`:                             "",
	`{"catchUp": " 1.5M"}`:                              "",
	`{"catchUp": "1H30M"}`:                              `{"catchUp": "1h30m"}`,
	`{"finishWithin": "PT30M"}`:                         `{"finishWithin": "30m"}`,
	`{"finishWithin": "30 Minutes"}`:                    `{"finishWithin": "30m"}`,
	`{"finishWithin": "1 month"}`:                       "",
	`{"finishWithin": "6"}`:                             "",
	`{"lease": "1d", "Lease": "2d"}`:                    "",
	`{"colour": "1d"}`:                                  "",
}

func TestReadSpecSuggestsCorrectedValue(t *testing.T) {
	for text, want := range corrections {
		_, err := ReadSpec(job.Spec{}, text)
		if err == nil {
			t.Fatalf("%s was accepted", text)
		}
		if _, got, _ := strings.Cut(err.Error(), "; change it to "); got != want {
			t.Errorf("%s: suggested %q, want %q", text, got, want)
		}
	}
}

func TestReadSpecSuggestsOnlyValidDurations(t *testing.T) {
	for field := range reflect.TypeFor[job.Spec]().Fields() {
		for _, typo := range []string{"30d", "999 weeks", "2 minutes", "5 ms"} {
			if field.Type != reflect.TypeFor[time.Duration]() {
				continue
			}
			_, err := ReadSpec(job.Spec{}, fmt.Sprintf(`{%q: %q}`, field.Name, typo))
			if _, suggested, ok := strings.Cut(err.Error(), "; change it to "); ok {
				if spec, _ := DecodeSpec(job.Spec{Name: "job"}, suggested); spec.Validate() != nil {
					t.Errorf("%v: %v", err, spec.Validate())
				}
			} else if !strings.Contains(err.Error(), field.Name+" is ") || strings.Contains(err.Error(), "such as") {
				t.Errorf("got %v, want the limit and no example", err)
			}
		}
	}
}

func FuzzCorrectKeepsValidSettings(f *testing.F) {
	for text, corrected := range corrections {
		f.Add(text)
		f.Add(corrected)
	}
	f.Fuzz(func(t *testing.T, text string) {
		corrected, ok := correct(text)
		want, err := DecodeSpec(job.Spec{}, text)
		if got, _ := DecodeSpec(job.Spec{}, corrected); err == nil && (!ok || got != want) {
			t.Errorf("%s became %s", text, corrected)
		}
	})
}
