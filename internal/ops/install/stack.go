package install

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
)

const (
	maxPollInterval = 3 * time.Second
	// maxStaleness limits the wait for DescribeStacks, which is eventually consistent, to show an
	// operation.
	maxStaleness = 2 * time.Minute
)

var (
	errForeignStack = errors.New("the stack was not created by `solotick install`: remove it or use another Region")
	errInReview     = errors.New("its first change set was never executed: execute the change set or delete the empty stack")
	errNoResult     = errors.New("CloudFormation does not show the result of the operation: check the stack's events, and run the command again")
)

// stack is the state of a CloudFormation stack. If the stack does not exist, only name is set.
type stack struct {
	name, id            string
	status              types.StackStatus
	updated             time.Time // when the last update began
	reason              string    // why the last operation failed
	parameters, outputs map[string]string
}

func (s stack) busy() bool { return strings.HasSuffix(string(s.status), "_IN_PROGRESS") }

// rolledBack reports whether the stack's creation failed. Such a stack can only be deleted.
func (s stack) rolledBack() bool {
	return s.status == types.StackStatusRollbackComplete || s.status == types.StackStatusRollbackFailed
}

// version returns the release that deployed the installation's stack.
func (s stack) version() string {
	if v := s.outputs[installation.VersionOutput]; v != develGuard {
		return v
	}
	return devel
}

// failure explains the state of a stack whose last operation failed.
func (a *Account) failure(s stack) error {
	err := fmt.Errorf("stack %s is in state %s: %s", s.name, s.status, cmp.Or(s.reason, "see its events in the CloudFormation console"))
	// CloudFormation validates an operation first, and omits the findings from the stack's events.
	if !strings.Contains(s.reason, "DescribeEvents") {
		return err
	}
	command := shell.Line("aws", "cloudformation", "describe-events", "--stack-name", s.id, "--region", a.region) // the ID outlives the stack
	return fmt.Errorf("%w\nTo see the validation errors, run this in account %s: %s", err, a.caller.AccountID, command)
}

// isValidationError reports whether err is a ValidationError that contains text.
// CloudFormation uses this code for many unrelated errors.
func isValidationError(err error, text string) bool {
	return awserr.HasCode(err, "ValidationError") && strings.Contains(err.Error(), text)
}

func (a *Account) describe(ctx context.Context, name string) (stack, error) {
	return a.reread(ctx, stack{name: name})
}

// reread returns the current state of a stack. It prefers the ID, because the name can still refer
// to a deleted predecessor.
func (a *Account) reread(ctx context.Context, known stack) (stack, error) {
	name := known.name
	s := stack{name: name}
	out, err := a.stacks.DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: aws.String(cmp.Or(known.id, name))})
	deleted := err == nil && (len(out.Stacks) == 0 || out.Stacks[0].StackStatus == types.StackStatusDeleteComplete)
	if isValidationError(err, "does not exist") || deleted {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("read stack %s: %w", name, err)
	}

	found := out.Stacks[0]
	s.id = aws.ToString(found.StackId)
	s.status = found.StackStatus
	s.reason = aws.ToString(found.StackStatusReason)
	s.updated = aws.ToTime(found.LastUpdatedTime)
	s.parameters = map[string]string{}
	s.outputs = map[string]string{}
	for _, p := range found.Parameters {
		s.parameters[aws.ToString(p.ParameterKey)] = aws.ToString(p.ParameterValue)
	}
	for _, o := range found.Outputs {
		s.outputs[aws.ToString(o.OutputKey)] = aws.ToString(o.OutputValue)
	}

	if s.status == types.StackStatusReviewInProgress {
		return s, fmt.Errorf("stack %s: %w", name, errInReview)
	}

	// Recognize the installation's stack by its parameters, because a pipeline may replace its
	// description.
	ours := s.parameters[installation.LockAccess] != "" && s.parameters[installation.ExistingTable] != ""
	if name == probeStack || installation.CanaryOf(name) != "" {
		ours = strings.HasPrefix(aws.ToString(found.Description), "solotick: temporary")
	}
	if !ours {
		return s, fmt.Errorf("stack %s (%s): %w", name, s.status, errForeignStack)
	}

	return s, nil
}

// awaitIdle waits for any operation in progress and returns the stack's state.
func (a *Account) awaitIdle(ctx context.Context, name string) (stack, error) {
	s, err := a.describe(ctx, name)
	if err != nil || !s.busy() {
		return s, err
	}
	a.logf("Waiting for stack %s, which is in state %s", name, s.status)
	op := operation{
		start:    func(*string) (string, error) { return "", nil },
		isResult: func(after stack) bool { return after.id != "" && !after.updated.Before(s.updated) },
	}
	if s.status == types.StackStatusDeleteInProgress {
		op.isResult = isDeletionResult
	}
	return a.follow(ctx, s, op)
}

// operation is a change to a stack.
type operation struct {
	// start sends the request, and returns the stack's ID if the stack is new.
	start func(token *string) (id string, err error)
	// isResult distinguishes the operation's result from a stale read of an earlier idle state.
	isResult func(after stack) bool
}

func isDeletionResult(s stack) bool { return s.id == "" || s.status == types.StackStatusDeleteFailed }

// follow starts an operation and prints the stack's new events until the operation ends.
func (a *Account) follow(ctx context.Context, before stack, op operation) (stack, error) {
	seen := map[string]bool{}
	a.newEvents(ctx, before, seen)

	token := "solotick-" + rand.Text() // lets CloudFormation recognize the SDK's retries
	id, err := op.start(&token)
	if err != nil && !awserr.HasCode(err, "TokenAlreadyExistsException") { // the SDK retried a request that had succeeded
		return before, err
	}

	known := stack{name: before.name, id: cmp.Or(before.id, id)}
	cause := "" // the first failure; later ones are usually cancellations
	fresh := time.Now()
	for pause := 200 * time.Millisecond; wait.For(ctx, pause); pause = min(2*pause, maxPollInterval) {
		s, err := a.reread(ctx, known)
		if err != nil {
			return s, err
		}

		for _, e := range a.newEvents(ctx, s, seen) {
			status := string(e.ResourceStatus)
			if strings.HasSuffix(status, "_FAILED") {
				cause = cmp.Or(cause, aws.ToString(e.LogicalResourceId)+": "+aws.ToString(e.ResourceStatusReason))
			}
			if !strings.HasSuffix(status, "_IN_PROGRESS") {
				a.logf("  %-16s %s", status, aws.ToString(e.ResourceType))
			}
		}

		// If a repeated deletion fails again, only a new event shows that the status is current.
		repeated := s.status == types.StackStatusDeleteFailed && before.status == types.StackStatusDeleteFailed && cause == ""
		switch {
		case s.busy():
			fresh = time.Now()
		case op.isResult(s) && !repeated:
			s.reason = cmp.Or(cause, s.reason)
			return s, nil
		case time.Since(fresh) > maxStaleness:
			return s, fmt.Errorf("stack %s (%s): %w", s.name, cmp.Or(s.status, "not found"), errNoResult)
		}
	}

	return before, ctx.Err()
}

// newEvents returns the recent events that are not in the seen map, oldest first, and adds them
// to the map. It ignores errors, because the stack's status alone decides the result.
func (a *Account) newEvents(ctx context.Context, s stack, seen map[string]bool) (events []types.StackEvent) {
	if s.id == "" {
		return nil
	}
	out, err := a.stacks.DescribeStackEvents(ctx, &cloudformation.DescribeStackEventsInput{StackName: &s.id})
	if err != nil {
		return nil
	}
	for _, e := range slices.Backward(out.StackEvents) {
		if id := aws.ToString(e.EventId); !seen[id] {
			seen[id] = true
			events = append(events, e)
		}
	}
	return events
}

// deploy creates or updates a stack and waits for the result.
func (a *Account) deploy(ctx context.Context, s stack, template string, values map[string]string) (stack, error) {
	var parameters []types.Parameter
	for name, value := range values {
		parameters = append(parameters, types.Parameter{ParameterKey: &name, ParameterValue: &value})
	}
	capabilities := []types.Capability{types.CapabilityCapabilityNamedIam}

	create := func(token *string) (string, error) {
		out, err := a.stacks.CreateStack(ctx, &cloudformation.CreateStackInput{
			StackName: &s.name, TemplateBody: &template, Parameters: parameters, Capabilities: capabilities, ClientRequestToken: token,
		})
		if err != nil {
			return "", err
		}
		return aws.ToString(out.StackId), nil
	}
	update := func(token *string) (string, error) {
		_, err := a.stacks.UpdateStack(ctx, &cloudformation.UpdateStackInput{
			StackName: &s.id, TemplateBody: &template, Parameters: parameters, Capabilities: capabilities, ClientRequestToken: token,
		})
		return "", err
	}

	op := operation{start: update, isResult: func(after stack) bool { return after.updated.After(s.updated) }}
	if s.id == "" {
		op = operation{start: create, isResult: func(after stack) bool { return after.id != "" }}
	}

	a.logf("Deploying stack %s", s.name)
	after, err := a.follow(ctx, s, op)
	switch {
	case isValidationError(err, "No updates"):
		a.logf("  already up to date")
	case err != nil:
		return after, fmt.Errorf("deploy stack %s: %w", s.name, err)
	case after.status != types.StackStatusCreateComplete && after.status != types.StackStatusUpdateComplete:
		return after, a.failure(after)
	}

	return after, nil
}

// deleteStack deletes a stack, if it exists, and waits for the result.
func (a *Account) deleteStack(ctx context.Context, name string) error {
	s, err := a.awaitIdle(ctx, name)
	if err != nil || s.id == "" {
		return err
	}
	a.logf("Deleting stack %s", name)
	after, err := a.follow(ctx, s, operation{isResult: isDeletionResult, start: func(token *string) (string, error) {
		_, err := a.stacks.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &s.id, ClientRequestToken: token})
		return "", err
	}})
	if err == nil && after.id != "" {
		return a.failure(after)
	}
	return err
}
