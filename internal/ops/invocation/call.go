// Package invocation makes a synchronous Lambda invocation, and interprets its input and result.
package invocation

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/function/runtimeapi"
)

// Client is the part of the Lambda client that this package uses.
type Client interface {
	Invoke(context.Context, *lambda.InvokeInput, ...func(*lambda.Options)) (*lambda.InvokeOutput, error)
}

// Response is the result of a function that has run.
type Response struct {
	Payload   []byte // the return value, or Lambda's error document
	Failed    string // Lambda's FunctionError; empty on success
	Log       []byte // the last 4 KB of the log; see [CallWithLog]
	RequestID string
}

// Report returns the type and message of a failed function's error. Either can be empty.
func (r Response) Report() runtimeapi.Report {
	var report runtimeapi.Report
	_ = json.Unmarshal(r.Payload, &report) // a runtime can send any payload
	return report
}

// Call invokes a function and waits for its response. A function's own failure is not an error. After
// a network error, the function may still be running.
func Call(ctx context.Context, client Client, function string, payload []byte) (Response, error) {
	return call(ctx, client, &lambda.InvokeInput{FunctionName: &function, Payload: payload})
}

// CallWithLog is like [Call], but also returns the end of the log, if the function offers it.
func CallWithLog(ctx context.Context, client Client, function string, payload []byte) (Response, error) {
	response, err := call(ctx, client, &lambda.InvokeInput{FunctionName: &function, Payload: payload, LogType: types.LogTypeTail})
	if _, rejected := errors.AsType[*types.InvalidParameterValueException](err); rejected {
		// Lambda Managed Instances reject a request for the log tail. The function has not run.
		return Call(ctx, client, function, payload)
	}
	return response, err
}

func call(ctx context.Context, client Client, in *lambda.InvokeInput) (Response, error) {
	out, err := client.Invoke(ctx, in)
	if err != nil {
		return Response{}, err
	}
	log, err := base64.StdEncoding.DecodeString(aws.ToString(out.LogResult))
	if err != nil {
		return Response{}, fmt.Errorf("decode the log of function %s: %w", *in.FunctionName, err)
	}
	id, _ := awsmiddleware.GetRequestIDMetadata(out.ResultMetadata)
	return Response{Payload: out.Payload, Failed: aws.ToString(out.FunctionError), Log: log, RequestID: id}, nil
}

// LacksConcurrency reports whether a call failed because the function's reserved concurrency is exhausted or 0.
func LacksConcurrency(err error) bool {
	throttled, is := errors.AsType[*types.TooManyRequestsException](err)
	return is && throttled.Reason == types.ThrottleReasonReservedFunctionConcurrentInvocationLimitExceeded
}
