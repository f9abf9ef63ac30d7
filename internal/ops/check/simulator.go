package check

import (
	"context"
	"errors"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// evaluate returns all results of a simulation. IAM can truncate a response of any size.
func (s *Stack) evaluate(ctx context.Context, in *iam.SimulatePrincipalPolicyInput) (all []iamtypes.EvaluationResult, _ error) {
	for pages := iam.NewSimulatePrincipalPolicyPaginator(s.AWS.IAM, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, page.EvaluationResults...)
	}
	return all, nil
}

// queuedSimulator sends one request at a time to IAM's policy simulator. AWS publishes no rate to
// pace the requests by, and concurrent requests use up their attempts by throttling each other.
//
// If IAM is unreachable, as from a VPC without a route, requests stop waiting for their turn.
// Otherwise their timeouts would add up.
type queuedSimulator struct {
	client *iam.Client
	turn   chan struct{} // holds one value during a request and its retries

	unreachable     chan struct{}
	markUnreachable func() // closes unreachable
}

func newQueuedSimulator(client *iam.Client) queuedSimulator {
	unreachable := make(chan struct{})
	return queuedSimulator{
		client:          client,
		turn:            make(chan struct{}, 1),
		unreachable:     unreachable,
		markUnreachable: sync.OnceFunc(func() { close(unreachable) }),
	}
}

func (q queuedSimulator) SimulatePrincipalPolicy(ctx context.Context, in *iam.SimulatePrincipalPolicyInput, options ...func(*iam.Options)) (*iam.SimulatePrincipalPolicyOutput, error) {
	select {
	case q.turn <- struct{}{}:
		defer func() { <-q.turn }()
	case <-q.unreachable:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	out, err := q.client.SimulatePrincipalPolicy(ctx, in, options...)
	if _, noResponse := errors.AsType[*smithyhttp.RequestSendError](err); noResponse {
		q.markUnreachable()
	}
	return out, err
}
