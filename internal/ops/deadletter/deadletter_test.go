package deadletter

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/solotick/solotick/internal/function/runtimeapi"
	"github.com/solotick/solotick/internal/ops/invocation"
	"github.com/solotick/solotick/internal/ops/why"
)

// The messages use the formats of Lambda and Scheduler.
func TestParseDeadLetters(t *testing.T) {
	tick := time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC)
	text := func(s string) types.MessageAttributeValue {
		return types.MessageAttributeValue{StringValue: aws.String(s)}
	}
	for name, c := range map[string]struct {
		decode func(types.Message) why.Letter
		of     types.Message
		want   why.Letter
	}{
		"failed": {
			failedLetter,
			types.Message{Body: aws.String(`{"version":"1.0","timestamp":"2026-12-17T01:04:00Z","requestContext":{"requestId":"r","functionArn":"a","condition":"RetriesExhausted","approximateInvokeCount":3},"requestPayload":{"tick":"2026-12-17T01:00:00Z","execution_id":"x","attempt":"1"},"responseContext":{"statusCode":200,"functionError":"Unhandled"},"responsePayload":{"errorMessage":"singleton: job \"report\" tick 2026-12-17T01:00:00Z: failed: disk full","errorType":"OutcomeError"}}`)},
			why.Letter{Tick: tick, Scheduled: true, Condition: "RetriesExhausted", Attempts: 3, Outcome: "failed", Error: invocation.Omitted(runtimeapi.Report{}), Omitted: true, RequestID: "r", At: tick.Add(4 * time.Minute)},
		},
		"undelivered": {
			undeliveredLetter,
			types.Message{Body: aws.String(`{}`), MessageAttributes: map[string]types.MessageAttributeValue{
				"ERROR_CODE": text("AccessDenied"), "ERROR_MESSAGE": text("not authorized"), "RETRY_ATTEMPTS": text("2"), "SCHEDULED_TIME": text("2026-12-17T01:00:00Z"),
			}},
			why.Letter{Tick: tick, Scheduled: true, Undelivered: true, Attempts: 3, Error: "not authorized"},
		},
		"undelivered, tick in the body": {
			undeliveredLetter,
			types.Message{Body: aws.String(`{"tick":"2026-12-17T01:00:00Z","execution_id":"x","attempt":"1"}`), MessageAttributes: map[string]types.MessageAttributeValue{"ERROR_CODE": text("Throttled")}},
			why.Letter{Tick: tick, Scheduled: true, Undelivered: true, Attempts: 1, Error: "Throttled"},
		},
	} {
		if got := c.decode(c.of); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
	if got := failedLetter(types.Message{Body: aws.String("no JSON")}); !got.Tick.IsZero() || got.Error == "" {
		t.Errorf("unrelated message: %+v", got)
	}
}

func TestUndatedRecordGetsTimeOfMessage(t *testing.T) {
	got := failedLetter(types.Message{Body: new(`{}`), Attributes: map[string]string{"SentTimestamp": "1798919590873"}})
	if got.At.UnixMilli() != 1798919590873 {
		t.Errorf("got %v", got.At)
	}
}

func TestDeadLetterTickIgnoresTheJobsOwnFields(t *testing.T) {
	tick := time.Date(2020, 1, 2, 3, 0, 0, 0, time.UTC)
	for event, scheduled := range map[string]bool{
		`{"tick":"2020-01-02T03:00:00Z","execution_id":"x","attempt":"1","report":"daily"}`:              true,
		`{"tick":"2020-01-02T03:00:00Z","execution_id":"x","attempt":"1","source":"crm","since":7}`:      true,
		`{"tick":"2020-01-02T03:00:00Z","force":true,"report":"daily"}`:                                  false,
		`{"source":"aws.events","detail-type":"Scheduled Event","id":"x","time":"2020-01-02T03:00:00Z"}`: true,
	} {
		if l := failedLetter(types.Message{Body: new(`{"requestPayload":` + event + `}`)}); !l.Tick.Equal(tick) || l.Scheduled != scheduled {
			t.Errorf("failed %s: %+v", event, l)
		}
		if l := undeliveredLetter(types.Message{Body: &event}); !l.Tick.Equal(tick) {
			t.Errorf("undelivered %s: %+v", event, l)
		}
	}
}
