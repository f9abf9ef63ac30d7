//go:build integration

package integration

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// BenchmarkSavedChange measures reload time after one of several jobs is edited. It reports
// the time until the new binary is ready and the time until a run logs the change. Run it with
// `make bench-saved`.
func BenchmarkSavedChange(b *testing.B) {
	for _, jobs := range []int{1, 20} {
		b.Run(fmt.Sprint("jobs=", jobs), func(b *testing.B) {
			m := newModule(b)
			for i := range jobs {
				m.job(fmt.Sprint("job-", i), "rate(1 hour)")
			}
			address, stop, logged := m.upWithOutput("--off", "all")
			defer stop()
			source := m.read("jobs/job-0/main.go")
			var ready, ran time.Duration
			n := 0
			for b.Loop() {
				n++
				text := fmt.Sprint("edit-", n)
				m.write("jobs/job-0/main.go", strings.Replace(source, "error { return nil }", "error { println(`"+text+"`); return nil }", 1))
				saved := time.Now()
				for strings.Count(logged.String(), "changed: job-0 rebuilt") < n {
					if time.Since(saved) > waitLimit {
						b.Fatalf("job-0 was not rebuilt within %s:\n%s", waitLimit, logged)
					}
					time.Sleep(5 * time.Millisecond)
				}
				ready += time.Since(saved)
				m.post(address, `{"do":"deliver","job":"job-0"}`)
				m.awaitUI(address, `"text":"`+text+`"`)
				ran += time.Since(saved)
			}
			b.ReportMetric(ready.Seconds()/float64(n), "s/ready")
			b.ReportMetric(ran.Seconds()/float64(n), "s/run")
		})
	}
}

// post sends a web UI action.
func (m *module) post(address, action string) {
	m.Helper()
	r, err := http.NewRequestWithContext(m.Context(), http.MethodPost, address+"/do", strings.NewReader(action))
	if err != nil {
		m.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	done, err := http.DefaultClient.Do(r)
	if err != nil {
		m.Fatal(err)
	}
	done.Body.Close()
	if done.StatusCode != http.StatusNoContent {
		m.Fatalf("%s: status %d", action, done.StatusCode)
	}
}
