package runapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"log/slog"
	"net/http"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// apiError is an error response in DynamoDB's format. A canceled transaction uses "Message"
// instead of "message" and adds cancellation reasons.
type apiError struct {
	Type                string          `json:"__type"` // error code
	Text                string          `json:"message,omitempty"`
	Canceled            string          `json:"Message,omitempty"`
	Item                dynamojson.Item `json:"Item,omitempty"` // the item that failed the condition, if requested
	CancellationReasons []reason        `json:",omitempty"`

	ours     bool   // the error comes from solotick, not DynamoDB
	status   int    // HTTP status; zero means 400
	unfenced string // the entry in [unfenceable] that would allow the write
}

type reason struct {
	Code    string
	Message string          `json:",omitempty"`
	Item    dynamojson.Item `json:",omitempty"`
}

func (f *apiError) Error() string { return f.Text + f.Canceled }

// reject returns an error that originates in this server.
func reject(code, text string) *apiError { return &apiError{Type: code, Text: text, ours: true} }

func invalid(text string) *apiError { return reject("ValidationException", text) }

var (
	errNoRun = reject("NoRun", "no run is in progress: either this event takes no lock, as with an HTTP request or a constant input that is not in SOLOTICK_INPUTS, or the call was made outside the handler; to run the job manually, use `solotick run JOB --tick now`")
	errLost  = lockkit.ErrLeaseLost
)

// transactionCancelled builds a cancellation error from the reasons for the client's actions.
func transactionCancelled(reasons []types.CancellationReason) *apiError {
	f := &apiError{Type: "TransactionCanceledException"}
	codes := make([]string, len(reasons))
	for i, r := range reasons {
		codes[i] = aws.ToString(r.Code)
		f.CancellationReasons = append(f.CancellationReasons, reason{Code: codes[i], Message: aws.ToString(r.Message), Item: dynamojson.FromSDK(r.Item)})
	}
	f.Canceled = "Transaction cancelled, please refer cancellation reasons for specific reasons [" + strings.Join(codes, ", ") + "]"
	return f
}

// toAPIError converts err to a response. It preserves DynamoDB's code and message, if any.
func toAPIError(err error) apiError {
	if f, ok := errors.AsType[*apiError](err); ok {
		return *f
	}
	code := "RunRefused"
	api, isAPIError := errors.AsType[smithy.APIError](err)
	switch {
	case errors.Is(err, errLost):
		code = "LeaseLost"
	case errors.Is(err, lockkit.ErrReleased):
		code = "NoRun"
	case errors.Is(err, singleton.ErrStopped):
		code = "RunStopped"
	case errors.Is(err, singleton.ErrNoStart):
		code = "NoStart"
	case errors.Is(err, lockkit.ErrUnknownOutcome):
		code = "OutcomeUnknown"
	case isAPIError:
		return apiError{Type: api.ErrorCode(), Text: api.ErrorMessage()}
	}
	return *reject(code, err.Error())
}

// writeError sends an error in DynamoDB's format. SDKs retry throttling and network errors.
func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	f := toAPIError(err)
	if f.ours {
		_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
		if operation == "" {
			operation = r.Method + " " + strings.TrimPrefix(r.URL.Path, s.path)
		}
		s.cfg.Logger.LogAttrs(r.Context(), slog.LevelWarn, "run API request rejected",
			slog.String("operation", operation), slog.String("code", f.Type), slog.String("error", f.Text))
	}
	if strings.HasSuffix(f.Type, "Exception") || f.Type == "InternalServerError" {
		f.Type = "com.amazonaws.dynamodb.v20120810#" + f.Type
	}
	write(w, cmp.Or(f.status, http.StatusBadRequest), f)
}

// write sends a response with DynamoDB's checksum header.
func write(w http.ResponseWriter, status int, response any) {
	body, err := json.Marshal(response)
	if err != nil { // unreachable: all response types can be encoded
		status, body = http.StatusInternalServerError, []byte(`{"__type":"InternalServerError"}`)
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Header().Set("X-Amz-Crc32", strconv.FormatUint(uint64(crc32.ChecksumIEEE(body)), 10))
	w.WriteHeader(status)
	_, _ = w.Write(body) // fails only if the client disconnected
}
