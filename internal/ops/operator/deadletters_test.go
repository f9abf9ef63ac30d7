package operator

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/solotick/solotick/internal/ops/why"
)

// The messages use the formats of Lambda and Scheduler.
func TestParseDeadLetters(t *testing.T) {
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
			why.Letter{Tick: at(t, "2026-12-17T01:00:00Z"), Scheduled: true, Condition: "RetriesExhausted", Attempts: 3, Error: "disk full", RequestID: "r", At: at(t, "2026-12-17T01:04:00Z")},
		},
		"undelivered": {
			undeliveredLetter,
			types.Message{Body: aws.String(`{}`), MessageAttributes: map[string]types.MessageAttributeValue{
				"ERROR_CODE": text("AccessDenied"), "ERROR_MESSAGE": text("not authorized"), "RETRY_ATTEMPTS": text("2"), "SCHEDULED_TIME": text("2026-12-17T01:00:00Z"),
			}},
			why.Letter{Tick: at(t, "2026-12-17T01:00:00Z"), Scheduled: true, Undelivered: true, Attempts: 3, Error: "not authorized"},
		},
		"undelivered, tick in the body": {
			undeliveredLetter,
			types.Message{Body: aws.String(`{"tick":"2026-12-17T01:00:00Z","execution_id":"x","attempt":"1"}`), MessageAttributes: map[string]types.MessageAttributeValue{"ERROR_CODE": text("Throttled")}},
			why.Letter{Tick: at(t, "2026-12-17T01:00:00Z"), Scheduled: true, Undelivered: true, Attempts: 1, Error: "Throttled"},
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
