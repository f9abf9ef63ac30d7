package observer_test

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestOnlyOutageOfWholeTableRaisesItsAlarm(t *testing.T) {
	t.Parallel()
	ofOneJob := func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte("function:plain")) }
	for name, c := range map[string]struct {
		fault  dynamotest.Fault
		minute int // of the check; negative for a job's event
		alarm  bool
	}{
		"throttled":                     {dynamotest.Fault{Kind: dynamotest.FaultThrottle}, 1, true},
		"no response":                   {dynamotest.Fault{Kind: dynamotest.FaultBlackHole}, 1, true},
		"deleted":                       {dynamotest.Fault{Kind: dynamotest.FaultError, Code: "ResourceNotFoundException"}, 0, true},
		"only reads are throttled":      {dynamotest.Fault{Kind: dynamotest.FaultThrottle, Operation: "Query"}, 1, true},
		"only writes are throttled":     {dynamotest.Fault{Kind: dynamotest.FaultThrottle, Operation: "PutItem"}, -1, true},
		"one job's lock is throttled":   {dynamotest.Fault{Kind: dynamotest.FaultThrottle, Match: ofOneJob}, 0, false},
		"one job's events are rejected": {dynamotest.Fault{Kind: dynamotest.FaultThrottle, Match: ofOneJob}, -1, false},
	} {
		amongNeighbors(t, func(s *neighbors) {
			input, err := json.Marshal(overdue.Input{Jobs: []overdue.JobEntry{}, Time: midnight.Add(time.Duration(c.minute) * time.Minute).Format(time.RFC3339)})
			if c.minute < 0 {
				input, err = runEvent(events.RunEnded{Header: events.Header{Job: "arn:aws:lambda:us-east-1:0:function:plain", RunID: "1", At: midnight}, Outcome: "blocked"})
			}
			s.Must(err)
			c.fault.Count = -1
			s.DB.Inject(c.fault)
			ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
			defer cancel()
			if err := s.Observer.Handle(ctx, input); err == nil && c.minute <= 0 {
				t.Errorf("%s: the fault caused no error", name)
			}
			if strings.Contains(s.ObserverLog(), `msg="`+installation.TableFailure+`" table=solotick `) != c.alarm {
				t.Errorf("%s: want alarm %t; log:\n%s", name, c.alarm, s.ObserverLog())
			}
		})
	}
}

func runEvent(d events.Detail) ([]byte, error) {
	detail, err := events.EncodeDetail(d)
	if err != nil {
		return nil, err
	}
	return json.Marshal(map[string]any{"id": "1", "source": events.Source, "detail-type": d.DetailType(), "time": time.Now(), "detail": json.RawMessage(detail)})
}
