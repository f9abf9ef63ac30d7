package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// FleetError is the error of the failing job in [Installation.RunFleet].
const FleetError = `upload to the warehouse: 502 <html><b>Bad Gateway</b><img src=x></html>`

// RunFleet deploys hourly jobs and runs them until end, which must be at least six hours away. It returns each job's
// health at that time, by name. There is a job for every level except waiting, unpaused and bypassed, and the given further jobs are healthy.
// No tick is due within 20 minutes after end.
func (s *Installation) RunFleet(end time.Time, healthy ...string) map[string]string {
	s.Helper()
	lastTick := end.Add(-35 * time.Minute).Truncate(time.Minute)
	hourly := fmt.Sprintf("cron(%d * * * ? *)", lastTick.UTC().Minute())
	before := func(ticks int) { s.Until(lastTick.Add(-time.Duration(ticks-1)*time.Hour - 10*time.Minute)) }
	levels := map[string]string{}
	deploy := func(level string, f Function) *Function {
		f.Schedule = hourly
		levels[f.Name] = level
		return s.Deploy(&f)
	}
	for i, name := range healthy {
		deploy("healthy", Function{Name: name, Runtime: Runtime(i % 2), Takes: time.Duration(1+i%7) * time.Second})
	}
	const long = `{"finishWithin":"6h"}`
	deploy("unknown", Function{Name: "fraud-scores", Runtime: GoStart, Crashes: true})
	blocked := deploy("blocked", Function{Name: "tax-report"})
	overdue := deploy("overdue", Function{Name: "crm-sync"})
	failing := deploy("failing", Function{Name: "billing-export", Timeout: 15 * time.Minute}) // its retries can take long, so it is not overdue
	disabled := deploy("disabled", Function{Name: "partner-feed"})
	missed := deploy("missed", Function{Name: "fx-rates"})
	incomplete := deploy("incomplete", Function{Name: "send-reminders", Items: 5})
	retrying := deploy("retrying", Function{Name: "orders-export", Spec: long})
	stopped := deploy("stopped", Function{Name: "usage-rollup", Spec: long, Items: 3, FailAt: 1})
	paused := deploy("paused", Function{Name: "search-reindex"})
	s.Disable(deploy("off", Function{Name: "legacy-import"}).Name)

	before(5)
	missed.Crashes = true
	incomplete.BadItem = func(item int) bool { return item == 3 }
	before(4)
	incomplete.BadItem = nil
	overdue.Crashes = true
	before(3)
	missed.Crashes = false
	s.Disable(disabled.Name)
	client, _ := s.Client()
	_, err := client.Controls.Pause(s.ctx, s.Job(paused.Name).Spec.Name, control.Pause{By: Operator, Why: "cluster upgrade"})
	s.Must(err)
	before(1)
	failing.Work = func(context.Context, *singleton.Run) error { return errors.New(FleetError) }
	stopped.Fails = true
	s.Until(lastTick.Add(quietSecond))
	s.Must(client.Controls.StopTick(s.ctx, s.Job(stopped.Name).Spec.Name, Operator))
	blocked.Spec = `{"lease":"10 s"}`
	s.Deploy(blocked)
	s.Until(end.Add(-2 * time.Minute))
	s.Intercept = func(string, []byte) bool { return true } // the observer's retry does not run
	retrying.Work = func(context.Context, *singleton.Run) error { return ErrDown }
	s.Fire(retrying.Name, end.Add(-time.Second).Truncate(time.Second))
	time.Sleep(time.Until(end)) // Until can pass the end, which may be the real time
	synctest.Wait()
	s.denyHistoryOf("fraud-scores")
	return levels
}

// denyHistoryOf makes the commands' queries fail for one function.
func (s *Installation) denyHistoryOf(function string) {
	s.Account.DB = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the request is in memory
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".Query") && bytes.Contains(body, []byte(function)) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type":"AccessDeniedException"}`)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.DB.ServeHTTP(w, r)
	})
}
