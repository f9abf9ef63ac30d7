//go:build verify

package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
)

const (
	deleteStackCommand    = "aws cloudformation delete-stack --stack-name"
	deleteTableCommand    = "aws dynamodb delete-table --table-name"
	deleteScheduleCommand = "aws scheduler delete-schedule --name"

	// settleTime lets an abandoned request take effect, so that its resource is not overlooked.
	settleTime = 5 * time.Second
	// stackPatience is how long cleanup waits for a creation or rollback, because CloudFormation
	// cannot delete a table that is still being created.
	stackPatience = 5 * time.Minute
	// stackRetryTime is how long cleanup retries after DELETE_FAILED.
	stackRetryTime = 10 * time.Minute
	deleteTimeout  = 20 * time.Minute
)

// resource is something that this run may have created.
type resource struct {
	kind, name string
	command    string // deletes the resource manually
	// remove starts or observes the deletion. It returns nil if the resource no longer exists.
	remove func(ctx context.Context, name string) error
}

var errStackStuck = errors.New("CloudFormation cannot delete the stack")

// cleanUp deletes this run's resources by their exact names, and waits until they are gone.
//
// Late log lines cannot recreate a log group, because no function's role has logs:CreateLogGroup.
// Package check deletes its own schedules, which also delete themselves after firing.
func (v *verification) cleanUp(ctx context.Context) error {
	fmt.Println("Deleting the resources. This can take several minutes, and Ctrl-C does not stop it.")
	fmt.Println("If your credentials expire, sign in again in another terminal.")
	fmt.Println("If the cleanup cannot finish, run these commands with valid credentials:")
	resources := v.resources()
	for _, r := range resources {
		v.printCommand(r.command, r.name)
	}
	wait.For(ctx, settleTime)

	errs := make([]error, len(resources))
	var all sync.WaitGroup
	for i, r := range resources {
		all.Go(func() {
			errs[i] = poll(ctx, deleteTimeout, func(ctx context.Context) (bool, error) {
				err := r.remove(ctx, r.name)
				return err == nil || isPermanent(err), err
			})
		})
	}
	all.Wait()

	for i, r := range resources {
		if errs[i] != nil {
			v.notef("NOT DELETED: %s %s", r.kind, r.name)
		}
	}
	if v.mayHaveStack {
		v.notef("may remain: the code and template in the CDK's asset bucket, until you delete them")
		v.notef("may remain: a free system backup of each of the stack's tables, for 35 days")
		v.notef("may remain: the stack's CloudWatch metrics, which expire after 15 months")
	}
	return errors.Join(errs...)
}

func isPermanent(err error) bool {
	return errors.Is(err, errStackStuck) || awserr.HasCode(err,
		"AccessDenied", "AccessDeniedException", "ExpiredToken", "ExpiredTokenException", "InvalidClientTokenId", "UnrecognizedClientException")
}

func (v *verification) resources() (all []resource) {
	if v.mayHaveStack {
		began := time.Now()
		remove := func(ctx context.Context, name string) error {
			return v.removeStack(ctx, name, time.Since(began))
		}
		all = append(all, resource{kind: "stack", name: v.name, command: deleteStackCommand, remove: remove})
	}
	if v.mayHaveSchedule {
		all = append(all, resource{kind: "schedule", name: v.name, command: deleteScheduleCommand, remove: v.removeSchedule})
	}
	for _, table := range v.tables {
		all = append(all, resource{kind: "table", name: table, command: deleteTableCommand, remove: v.removeTable})
	}
	return all
}

func (v *verification) removeStack(ctx context.Context, name string, waited time.Duration) error {
	stack, err := v.describeStack(ctx)
	if awserr.HasCode(err, "ValidationError") && strings.Contains(err.Error(), "does not exist") {
		return nil
	}
	if err != nil {
		return err
	}

	pending := fmt.Errorf("stack %s is in state %s", name, stack.StackStatus)
	switch stack.StackStatus {
	case stacktypes.StackStatusDeleteComplete:
		return nil
	case stacktypes.StackStatusDeleteInProgress:
		return pending
	case stacktypes.StackStatusCreateInProgress, stacktypes.StackStatusRollbackInProgress:
		if waited < stackPatience {
			return pending
		}
	case stacktypes.StackStatusDeleteFailed:
		if waited > stackRetryTime {
			return fmt.Errorf("%w: %s", errStackStuck, aws.ToString(stack.StackStatusReason))
		}
	default: // includes REVIEW_IN_PROGRESS, which lasts until a change set is executed
	}

	_, err = v.stacks.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &name})
	return cmp.Or(err, pending)
}

// removeTable fails with ResourceInUseException while the table is being created.
func (v *verification) removeTable(ctx context.Context, name string) error {
	_, err := v.db.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &name})
	if awserr.HasCode(err, "ResourceNotFoundException") {
		return nil
	}
	return cmp.Or(err, fmt.Errorf("table %s is being deleted", name))
}

func (v *verification) removeSchedule(ctx context.Context, name string) error {
	_, err := v.schedules.DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &name})
	if awserr.HasCode(err, "ResourceNotFoundException") {
		return nil
	}
	return err
}
