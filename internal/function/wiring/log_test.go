package wiring

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
)

// Lambda drops records below the function's log level, so the run logger must raise INFO
// records to that level.
func TestRunLoggerRaisesInfoLevel(t *testing.T) {
	ctx := lambdacontext.NewContext(t.Context(), &lambdacontext.LambdaContext{AwsRequestID: "request-1"})
	for level, want := range map[string]struct {
		infoLevel, errorLevel string
		debug                 bool
	}{
		"":      {"INFO", "ERROR", false},
		"TRACE": {"INFO", "ERROR", true},
		"DEBUG": {"INFO", "ERROR", true},
		"INFO":  {"INFO", "ERROR", false},
		"WARN":  {"WARN", "ERROR", false},
		"ERROR": {"ERROR", "ERROR", false},
		"FATAL": {"FATAL", "FATAL", false},
	} {
		for recordLevel, want := range map[slog.Level]string{slog.LevelInfo: want.infoLevel, slog.LevelError: want.errorLevel} {
			line := logged(ctx, t, level, recordLevel)
			if line["level"] != want || line["message"] != "run ended" || line["requestId"] != "request-1" || line["job"] != "report" {
				t.Errorf("log level %q: %s record = %v, want level %s", level, recordLevel, line, want)
			}
			if _, err := time.Parse(time.RFC3339Nano, line["timestamp"].(string)); err != nil {
				t.Errorf("%q: %v: Lambda treats a line with an invalid timestamp as INFO", level, err)
			}
		}
		if got := logged(ctx, t, level, slog.LevelDebug); (got != nil) != want.debug {
			t.Errorf("%q: debug record written as %v", level, got)
		}
	}
}

func TestLogOmitsIDOutsideRequest(t *testing.T) {
	line := logged(t.Context(), t, "", slog.LevelWarn)
	if _, has := line["requestId"]; has || line["level"] != "WARN" {
		t.Errorf("got %v", line)
	}
}

func TestLoggerFollowsConfiguration(t *testing.T) {
	ctx := lambdacontext.NewContext(t.Context(), &lambdacontext.LambdaContext{AwsRequestID: "request-1"})
	for _, c := range []struct{ format, level, want string }{
		{"", "", "level=INFO message=information requestId=request-1\nlevel=ERROR message=failure requestId=request-1\n"},
		{"Text", "ERROR", "level=ERROR message=failure requestId=request-1\n"},
		{"JSON", "WARN", `{"level":"ERROR","message":"failure","requestId":"request-1"}` + "\n"},
		{"JSON", "FATAL", ""},
		{"Text", "DEBUG", "level=DEBUG message=detail requestId=request-1\nlevel=INFO message=information requestId=request-1\nlevel=ERROR message=failure requestId=request-1\n"},
	} {
		var out bytes.Buffer
		logger := newLoggerFor(&out, c.format, c.level)
		logger.DebugContext(ctx, "detail")
		logger.InfoContext(ctx, "information")
		logger.ErrorContext(ctx, "failure")
		got := regexp.MustCompile(`timestamp=\S+ |"timestamp":"[^"]+",`).ReplaceAllString(out.String(), "")
		if got != c.want || strings.Count(out.String(), "timestamp") != strings.Count(c.want, "\n") {
			t.Errorf("format %q, level %q: got\n%swant, apart from timestamps:\n%s", c.format, c.level, out.String(), c.want)
		}
	}
}

// logged returns the record that the run logger writes, or nil if it writes nothing.
func logged(ctx context.Context, t *testing.T, function string, level slog.Level) (line map[string]any) {
	t.Helper()
	var out bytes.Buffer
	newRunLogger(&out, function).With(slog.String("job", "report")).LogAttrs(ctx, level, "run ended", slog.Group("stopped", slog.String("level", "x")))
	if out.Len() == 0 {
		return nil
	}
	if err := json.Unmarshal(out.Bytes(), &line); err != nil {
		t.Fatal(err)
	}
	if line["stopped"].(map[string]any)["level"] != "x" {
		t.Errorf("the level within a group was changed: %v", line)
	}
	return line
}
