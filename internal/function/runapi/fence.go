package runapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/internal/base/proxied"
)

// unfenceable lists the parameters and operations that cannot be fenced, because the fence
// sends each write as a transaction. "Region" means a cross-Region write. The server rejects
// each of them unless [Config.Unfenced] lists it.
const unfenceable = `ReturnValues Expected AttributeUpdates ConditionalOperator UpdateExpression Region
	ExecuteStatement BatchExecuteStatement ExecuteTransaction StartBulkPutItems CancelBulkOperation
	CreateBackup CreateGlobalTable CreateTable DeleteBackup DeleteResourcePolicy DeleteTable
	DisableKinesisStreamingDestination EnableKinesisStreamingDestination ExportTableToPointInTime
	ImportTable PutResourcePolicy RestoreTableFromBackup RestoreTableToPointInTime TagResource
	UntagResource UpdateContinuousBackups UpdateContributorInsights UpdateGlobalTable
	UpdateGlobalTableSettings UpdateKinesisStreamingDestination UpdateTable
	UpdateTableReplicaAutoScaling UpdateTimeToLive`

// notFenced returns the error for a write that cannot be fenced. The name must be listed in
// [unfenceable].
func notFenced(name, why string) *apiError {
	f := reject("NotFenced", fmt.Sprintf("solotick: %s; to allow the write without fencing, set %s=dynamodb,%s", why, FenceVariable, name))
	f.unfenced = name
	return f
}

// UnusedFenceWarning is logged after each run while [Server.FenceUnused] is true.
const UnusedFenceWarning = "the fence has seen no DynamoDB request: writes are not fenced if the client sets an endpoint or its SDK ignores AWS_ENDPOINT_URL_DYNAMODB"

// Bypass disables the fence if its argument is true, and restores the fence if it is false. Use
// it for code that intentionally runs without the lock. Commits and checkpoints still require a
// run.
func (s *Server) Bypass(on bool) { s.bypass.Store(on && s.cfg.Fence) }

// FenceUnused reports whether the fence is on but has never received a request.
func (s *Server) FenceUnused() bool { return s.cfg.Fence && !s.fenceUsed.Load() }

func (s *Server) countRequest() {
	s.fenceUsed.Store(true)
	run, leave := s.acquireRun()
	defer leave()
	if run != nil {
		run.fenced.Add(1)
	}
}

// reportFence adds the number of fenced reads and writes to a run's result.
func (s *Server) reportFence(ended *activeRun) {
	if s.cfg.Fence {
		ended.run.Count("fenced_requests", int(ended.fenced.Load()))
	}
	if s.FenceUnused() {
		s.cfg.Logger.WarnContext(ended.ctx, UnusedFenceWarning)
	}
}

// dynamoDB handles a DynamoDB request. It fences writes and forwards reads.
func (s *Server) dynamoDB(w http.ResponseWriter, r *http.Request, operation string, body []byte) error {
	switch operation {
	case "":
		return reject("UnknownOperationException", "this path expects a DynamoDB request from an AWS SDK: for the run's details, append /run")
	case "DescribeEndpoints":
		return reject("UnknownOperationException", "endpoint discovery is disabled because it would bypass the fence")
	}

	s.countRequest()
	if s.bypass.Load() || isReadOnly(operation, body) {
		return s.upstream.forward(w, r, body)
	}

	run, leave := s.acquireRun()
	defer leave()
	if run == nil {
		return errNoRun
	}

	response, err := s.write(r, run, operation, body)
	if err == nil {
		write(w, http.StatusOK, response)
		return nil
	}
	if f, is := errors.AsType[*apiError](err); !is || !slices.Contains(s.cfg.Unfenced, f.unfenced) {
		return err
	}

	return s.forwardExempt(w, r, run, body)
}

// isReadOnly reports whether a request is read-only.
func isReadOnly(operation string, body []byte) bool {
	for _, prefix := range []string{"Get", "BatchGet", "TransactGet", "Query", "Scan", "Search", "Describe", "List"} {
		if strings.HasPrefix(operation, prefix) {
			return true
		}
	}
	type statement struct{ Statement string }
	var in struct {
		statement
		Statements, TransactStatements []statement
	}
	if !slices.Contains([]string{"ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction"}, operation) || json.Unmarshal(body, &in) != nil {
		return false
	}
	all := slices.Concat(in.Statements, in.TransactStatements)
	if in.Statement != "" {
		all = append(all, in.statement)
	}
	return len(all) > 0 && !slices.ContainsFunc(all, func(s statement) bool {
		words := strings.Fields(s.Statement)
		return len(words) == 0 || !strings.EqualFold(words[0], "SELECT")
	})
}

// write applies a write in a transaction with the lease condition check.
//
//nolint:contextcheck // as in dynamoDB
func (s *Server) write(r *http.Request, run *activeRun, operation string, body []byte) (response any, err error) {
	if region := s.otherRegion(r); region != "" {
		return nil, notFenced("Region", fmt.Sprintf("%s in Region %s cannot be fenced by a lock in %s: use a condition on the fencing token", operation, region, s.upstream.Region))
	}

	// Stop waiting and retrying if the client disconnects. Otherwise, an abandoned write could overwrite
	// the client's next write.
	ctx, cancel := context.WithCancel(run.ctx)
	defer cancel()
	defer context.AfterFunc(r.Context(), cancel)()
	ctx = proxied.With(ctx, &proxied.Write{InFlight: run.ctx})

	switch operation {
	case "TransactWriteItems":
		return struct{}{}, run.transact(operation, "", body)
	case "BatchWriteItem":
		return run.batch(ctx, body)
	case "PutItem", "UpdateItem", "DeleteItem":
		key := retryKey(r.Header.Get(invocationIDHeader), operation, body)
		return struct{}{}, run.retries.once(ctx, key, func(ctx context.Context) error { return run.single(ctx, operation, body) })
	case "ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction":
		return nil, notFenced(operation, "a PartiQL statement that writes cannot be fenced: use PutItem, UpdateItem, DeleteItem or TransactWriteItems")
	default:
		return nil, notFenced(operation, operation+" cannot be fenced: transactions do not support it")
	}
}

// singleWrite is a PutItem, an UpdateItem or a DeleteItem.
type singleWrite struct {
	action
	ignored

	ReturnValues types.ReturnValue
	// These legacy parameters cannot be fenced, because transactions do not accept them.
	Expected, AttributeUpdates, ConditionalOperator json.RawMessage
}

// single performs a fenced write of one item.
func (s *activeRun) single(ctx context.Context, operation string, body []byte) error {
	var in singleWrite
	if err := decode(body, &in); err != nil {
		return err
	}

	var t transactItem
	switch operation {
	case "PutItem":
		t.Put = &in.action
	case "UpdateItem":
		t.Update = &in.action
	default:
		t.Delete = &in.action
	}

	switch {
	case in.ReturnValues != "" && in.ReturnValues != types.ReturnValueNone:
		return notFenced("ReturnValues", fmt.Sprintf("%s with ReturnValues=%s cannot be fenced, because transactions do not return values: omit ReturnValues and read the item", operation, in.ReturnValues))
	case in.Expected != nil:
		return notFenced("Expected", operation+" with Expected cannot be fenced: use ConditionExpression")
	case in.AttributeUpdates != nil:
		return notFenced("AttributeUpdates", operation+" with AttributeUpdates cannot be fenced: use UpdateExpression")
	case in.ConditionalOperator != nil:
		return notFenced("ConditionalOperator", operation+" with ConditionalOperator cannot be fenced: use ConditionExpression")
	case t.Update != nil && in.UpdateExpression == nil:
		return notFenced("UpdateExpression", "UpdateItem without an UpdateExpression cannot be fenced: add an UpdateExpression or use PutItem")
	}

	item, err := t.sdk()
	if err != nil {
		return err
	}
	return singleError(s.run.Write(ctx, item))
}

// singleError converts a transaction error to the error that a plain write would return.
func singleError(err error) error {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok || errors.Is(err, errLost) {
		return err
	}
	for _, r := range cancelled.CancellationReasons[min(1, len(cancelled.CancellationReasons)):] { // skip the lease check
		if code := aws.ToString(r.Code); code != "" && code != "None" {
			return &apiError{Type: strings.TrimSuffix(code, "Error") + "Exception", Text: aws.ToString(r.Message), Item: dynamojson.FromSDK(r.Item)}
		}
	}
	return err
}
