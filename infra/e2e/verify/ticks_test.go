//go:build verify

package verify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/invocation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
)

// tickTimeout covers Scheduler's delay of up to a minute, Lambda's retries while a new role
// propagates, and the next regular tick, in case the index did not yet show the order.
const tickTimeout = 8 * time.Minute

var errDeadLetter = errors.New("a tick failed every attempt")

// ticks completes a tick of each enabled job. Both jobs make a fenced write with their own role.
func (v *verification) ticks(ctx context.Context) error {
	jobs := map[string]manifest.Job{}
	for _, j := range v.manifest.Jobs {
		jobs[j.Spec.Name] = j
	}
	sweeper := jobs[functions.OrderSweeper.Name]
	reporter := jobs[functions.NightlyReport.Name]

	function, err := lambda.NewFromConfig(v.cfg).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &reporter.Function})
	if err != nil {
		return err
	}
	variables := function.Environment.Variables

	if err := v.sweepOrder(ctx, sweeper, variables["SOLOTICK_ORDERS_TABLE"]); err != nil {
		v.notef("failed: %s", sweeper.Spec.Name)
		if errors.Is(v.checkDeadLetters(ctx, sweeper.Undelivered), errDeadLetter) {
			v.notef("Scheduler could not deliver a tick")
		}
		return err
	}
	v.notef("%s completed a tick from EventBridge Scheduler, and closed an order once", sweeper.Spec.Name)

	if err := v.writeReport(ctx, reporter, variables["SOLOTICK_REPORTS_TABLE"]); err != nil {
		v.notef("failed: %s", reporter.Spec.Name)
		return err
	}
	v.notef("%s completed a manual tick, and wrote its report", reporter.Spec.Name)

	if err := v.awaitHistory(ctx, reporter); err != nil {
		v.notef("failed: observer")
		return err
	}
	v.notef("the observer recorded that run in the history")
	return nil
}

func (v *verification) awaitHistory(ctx context.Context, j manifest.Job) error {
	table := v.manifest.Table
	store, err := history.New(v.db, history.Config{Table: table.Name, PartitionKey: table.PartitionKey, SortKey: table.SortKey})
	if err != nil {
		return err
	}

	return poll(ctx, propagationTimeout, func(ctx context.Context) (bool, error) {
		entries, err := store.List(ctx, j.Spec.Name, history.Query{})
		if err != nil {
			return false, err
		}
		for _, entry := range entries {
			if _, ended := entry.Detail.(events.RunEnded); ended {
				return true, nil
			}
		}
		return false, fmt.Errorf("the history has no run of %s", j.Spec.Name)
	})
}

// sweepOrder places an overdue order, and waits for a scheduled run to close it.
func (v *verification) sweepOrder(ctx context.Context, j manifest.Job, table string) error {
	const id = "overdue"
	_, err := v.db.PutItem(ctx, &dynamodb.PutItemInput{TableName: &table, Item: orders.New(id, time.Now().Add(-time.Hour), 1)})
	if err != nil {
		return err
	}
	if err := v.scheduleTick(ctx, j); err != nil {
		return err
	}

	locks, err := lockkit.New(v.db, v.manifest.Table.Name)
	if err != nil {
		return err
	}
	return poll(ctx, tickTimeout, func(ctx context.Context) (bool, error) {
		if err := v.checkDeadLetters(ctx, j.Failed); err != nil {
			return errors.Is(err, errDeadLetter), err
		}

		item, err := v.read(ctx, table, orders.Key(id))
		if err != nil {
			return false, err
		}
		order, err := orders.Read(item)
		if err != nil {
			return true, err
		}
		state, err := control.New(locks).Look(ctx, j.Spec.Name)
		if err != nil {
			return false, err
		}

		if order.Status != orders.Closed || state.Held() || state.Tick.IsZero() {
			return false, fmt.Errorf("%s has not completed a tick that closes the order", j.Spec.Name)
		}
		if len(order.History) != 1 {
			return true, fmt.Errorf("the order was closed %d times, want once", len(order.History))
		}
		return true, nil
	})
}

// scheduleTick creates a one-time copy of a job's schedule, with the same role and input.
func (v *verification) scheduleTick(ctx context.Context, j manifest.Job) error {
	regular, err := v.schedules.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &j.Schedule})
	if err != nil {
		return err
	}

	v.mayHaveSchedule = true
	_, err = v.schedules.CreateSchedule(ctx, &scheduler.CreateScheduleInput{
		Name:                  &v.name,
		ScheduleExpression:    new(time.Now().UTC().Add(10 * time.Second).Format("at(2006-01-02T15:04:05)")),
		Target:                regular.Target,
		FlexibleTimeWindow:    regular.FlexibleTimeWindow,
		ActionAfterCompletion: schedulertypes.ActionAfterCompletionDelete,
	})
	return err
}

// checkDeadLetters returns a queue's next message as an error.
func (v *verification) checkDeadLetters(ctx context.Context, queue string) error {
	out, err := sqs.NewFromConfig(v.cfg).ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: &queue, WaitTimeSeconds: 1})
	if err != nil {
		return err
	}
	if len(out.Messages) > 0 {
		return fmt.Errorf("%w: %s", errDeadLetter, *out.Messages[0].Body)
	}
	return nil
}

func (v *verification) writeReport(ctx context.Context, j manifest.Job, table string) error {
	tick := time.Now().UTC().Truncate(time.Second)
	event, err := events.Encode(events.Tick{Time: tick, Source: events.KindManual}, tick)
	if err != nil {
		return err
	}

	// Retry while the job's role propagates. The job skips the tick after it has completed.
	return poll(ctx, propagationTimeout, func(ctx context.Context) (bool, error) {
		response, err := invocation.Call(ctx, lambda.NewFromConfig(v.cfg), j.Function, event)
		if err != nil {
			return false, err
		}

		item, err := v.read(ctx, table, orders.ReportKey(tick))
		if err != nil {
			return false, err
		}
		if response.Failed != "" || len(item) == 0 {
			return false, fmt.Errorf("%s has not completed its report: %s", j.Spec.Name, response.Payload)
		}

		_, err = orders.ReadReport(item)
		return true, err
	})
}
