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

	"github.com/solotick/solotick/internal/deployed/dynamojson"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// fault is the answer to a request that was refused, in DynamoDB's form, of which SDKs make
// an exception. Cancelled transactions have another case of the message, and reasons.
type fault struct {
	Type                string          `json:"__type"` // a code of ours or of DynamoDB's
	Text                string          `json:"message,omitempty"`
	Canceled            string          `json:"Message,omitempty"`
	Item                dynamojson.Item `json:"Item,omitempty"` // that refused the condition, where the sender wants it
	CancellationReasons []reason        `json:",omitempty"`

	ours     bool   // DynamoDB did not say so itself
	status   int    // 0: 400
	unfenced string // the name in [unfenceable] by which the write may do without the fence
}

type reason struct {
	Code    string
	Message string          `json:",omitempty"`
	Item    dynamojson.Item `json:",omitempty"`
}

func (f *fault) Error() string { return f.Text + f.Canceled }

// refusal is a fault that we have found.
func refusal(code, text string) *fault { return &fault{Type: code, Text: text, ours: true} }

func invalid(text string) *fault { return refusal("ValidationException", text) }

var (
	errNoRun = refusal("NoRun", "no run is under way, so nothing may be written: do it in the handler, before it returns, and not while its module is loaded")
	errLost  = lockkit.ErrLeaseLost
)

// transactionCancelled is a transaction that DynamoDB cancelled, with the sender's reasons only.
func transactionCancelled(reasons []types.CancellationReason) *fault {
	f := &fault{Type: "TransactionCanceledException"}
	codes := make([]string, len(reasons))
	for i, r := range reasons {
		codes[i] = aws.ToString(r.Code)
		f.CancellationReasons = append(f.CancellationReasons, reason{Code: codes[i], Message: aws.ToString(r.Message), Item: dynamojson.FromSDK(r.Item)})
	}
	f.Canceled = "Transaction cancelled, please refer cancellation reasons for specific reasons [" + strings.Join(codes, ", ") + "]"
	return f
}

// faultOf finds DynamoDB's words for an error, or ours.
func faultOf(err error) fault {
	if f, ok := errors.AsType[*fault](err); ok {
		return *f
	}
	code := "RunRefused"
	api, answered := errors.AsType[smithy.APIError](err)
	switch {
	case errors.Is(err, errLost):
		code = "LeaseLost"
	case errors.Is(err, lockkit.ErrReleased):
		code = "NoRun"
	case errors.Is(err, singleton.ErrStopped):
		code = "RunStopped"
	case errors.Is(err, lockkit.ErrUnknownOutcome):
		code = "OutcomeUnknown"
	case answered:
		return fault{Type: api.ErrorCode(), Text: api.ErrorMessage()}
	}
	return *refusal(code, err.Error())
}

// writeError answers with an error as DynamoDB does. SDKs try again what is throttled, and where
// DynamoDB did not answer.
func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	f := faultOf(err)
	if f.ours {
		_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
		if operation == "" {
			operation = r.Method + " " + strings.TrimPrefix(r.URL.Path, s.path)
		}
		s.cfg.Logger.LogAttrs(r.Context(), slog.LevelWarn, "request of the program refused",
			slog.String("operation", operation), slog.String("code", f.Type), slog.String("error", f.Text))
	}
	if strings.HasSuffix(f.Type, "Exception") || f.Type == "InternalServerError" {
		f.Type = "com.amazonaws.dynamodb.v20120810#" + f.Type
	}
	write(w, cmp.Or(f.status, http.StatusBadRequest), f)
}

// write sends an answer with the checksum that DynamoDB gives.
func write(w http.ResponseWriter, status int, answer any) {
	body, err := json.Marshal(answer)
	if err != nil { // cannot happen: every part encodes itself
		status, body = http.StatusInternalServerError, []byte(`{"__type":"InternalServerError"}`)
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Header().Set("X-Amz-Crc32", strconv.FormatUint(uint64(crc32.ChecksumIEEE(body)), 10))
	w.WriteHeader(status)
	_, _ = w.Write(body) // or the sender is gone
}
