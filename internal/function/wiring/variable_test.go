package wiring

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/lockenv"
)

func TestVariableFormats(t *testing.T) {
	for name, format := range map[string]struct {
		matches        func(string) bool
		valid, invalid []string
	}{
		"table": {
			isTable,
			[]string{"abc", "My_table.v-2", strings.Repeat("t", 255), "arn:aws:dynamodb:eu-central-1:123456789012:table/" + strings.Repeat("t", 255), "arn:aws-us-gov:dynamodb:us-gov-west-1:1:table/abc"},
			[]string{
				"", "ab", strings.Repeat("t", 256), "a table", "täble", "a/b/c", "arn:aws:dynamodb:eu-central-1:123456789012:table/", "arn:aws:dynamodb:eu-central-1:123456789012:locks",
				"arn:aws:s3:eu-central-1:123456789012:table/locks", "arn:aws:dynamodb::123456789012:table/locks", "arn:aws:dynamodb:eu-central-1:me:table/locks",
				"arn:AWS:dynamodb:eu-central-1:1:table/locks", "arn:aws:dynamodb:eu-central-1:1:table/locks:x", "arn:aws:dynamodb:eu-central-1:1:table/locks/index/x",
			},
		},
		"bus": {
			isBus,
			[]string{"default", "solotick/dev_1.jobs-", strings.Repeat("b", 256), "arn:aws:events:eu-central-1:123456789012:event-bus/" + strings.Repeat("b", 256)},
			[]string{"", "a bus", strings.Repeat("b", 257), "arn:aws:events:eu-central-1:123456789012:event-bus/", "arn:aws:events:eu-central-1:123456789012:rule/jobs", "arn:aws:dynamodb:eu-central-1:123456789012:event-bus/jobs"},
		},
		"attribute":  {lockenv.IsAttribute, []string{"p", "ttl", "größe", strings.Repeat("a", 255)}, []string{"", "with space", "tab\t", "line\n", strings.Repeat("a", 256)}},
		"region":     {isRegion, []string{"eu-central-1", "us-gov-west-1", "us-east1"}, []string{"", "eu", "Frankfurt", "eu-", "-1", "eu--1", "e1-west-1", "eu-West-1"}},
		"log format": {isLogFormat, []string{"JSON", "Text", "TEXT"}, []string{"", "json", "JSON "}},
		"log level":  {isLogLevel, []string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}, []string{"", "debug", "LOUD"}},
	} {
		for _, value := range format.valid {
			if !format.matches(value) {
				t.Errorf("%q was rejected as a %s", value, name)
			}
		}
		for _, value := range format.invalid {
			if format.matches(value) {
				t.Errorf("%q was accepted as a %s", value, name)
			}
		}
	}
}

func TestWithoutUserRedactsCredentials(t *testing.T) {
	for value, want := range map[string]string{
		"http://user:hunter2@a:1":      "http://***@a:1",
		"http://user:hunt@er2@a:1/x@y": "http://***@y",
		"http://@a":                    "http://***@a",
		"http://a:1":                   "http://a:1",
		"me@a//b":                      "me@a//b",
		"/@":                           "/@",
	} {
		if got := withoutUser(value); got != want {
			t.Errorf("%q becomes %q, want %q", value, got, want)
		}
	}
}
