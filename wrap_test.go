package solotick_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	golambda "github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// wrappedMain does what the event's "do" field says. By default, it describes its run.
func wrappedMain() {
	golambda.Start(solotick.Wrap(solotick.Wrap(func(ctx context.Context, raw json.RawMessage) (string, error) {
		var event struct{ Do string }
		_ = json.Unmarshal(raw, &event)
		run, ok := solotick.RunFromContext(ctx)
		if !ok {
			return "no run", nil
		}
		fmt.Println("called with", string(raw))
		switch event.Do {
		case "ignore":
			time.Sleep(time.Hour)
		case "wait":
			<-ctx.Done()
			return "", ctx.Err()
		case "panic":
			panic("own panic")
		case "fail":
			return "", errors.New("own error")
		case "page":
			if err := twoPages(ctx, run); err != nil {
				return "", err
			}
		}
		return fmt.Sprint("token ", run.Token(), " final ", run.Final), nil
	})))
}

// twoPages needs two invocations, except in the final step.
func twoPages(ctx context.Context, run *solotick.Run) error {
	fmt.Printf("partition %d cursor %q final %v\n", run.Partition, run.Cursor, run.Final)
	if run.Cursor != "" || run.Final {
		return nil
	}
	if err := run.Checkpoint(ctx, "half"); err != nil {
		return err
	}
	return run.Yield()
}

const functionARN = "arn:aws:lambda:eu-central-1:000000000000:function:function"

// shared deploys a main function for the installation. Each variable is NAME=VALUE.
func shared(t *testing.T, program string, variables ...string) *wrappertest.Function {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	env := map[string]string{whichMain: program, trigger.TableVariable: "", describe.Spec: "{}", "SOLOTICK_EVENT_BUS": ""}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	f := wrappertest.New(t, lambda.Function{Bootstrap: self, Env: env, Timeout: time.Minute})
	if err := locktest.CreateTable(t.Context(), f.DB.Client(), trigger.DefaultResource, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	return f
}

func minute(n int) time.Time { return time.Date(2025, 12, 1, 2, n, 0, 0, time.UTC) }

func ruleEvent(rule string, n int) string {
	event, _ := trigger.Source{ARN: "arn:aws:events:eu-central-1:123456789012:rule/" + rule}.Event(minute(n))
	return string(event)
}

// doing returns a schedule whose input has a tick and a "do" field.
func doing(do string) trigger.Source {
	return trigger.Source{
		ARN:   "arn:aws:scheduler:eu-central-1:123456789012:schedule/default/s",
		Input: `{"do": "` + do + `", "tick": "<aws.scheduler.scheduled-time>"}`,
	}
}

func payload(t *testing.T, s trigger.Source, tick events.Tick) string {
	t.Helper()
	event, err := trigger.Config{}.Payload(s, tick)
	if err != nil {
		t.Fatal(err)
	}
	return string(event)
}

func due(n int) events.Tick { return events.Tick{Time: minute(n), Source: events.KindSchedule} }

// continued returns a continuation for a partition, or for the job if the partition is negative.
func continued(n, partition int) events.Tick {
	return events.Tick{Time: minute(n), Source: events.KindContinuation, Partitioned: partition >= 0, Partition: max(partition, 0)}
}

// lockNames returns the sorted names of a table's locks.
func lockNames(t *testing.T, client *dynamodb.Client, table string) (names []string) {
	t.Helper()
	out, err := client.Scan(t.Context(), &dynamodb.ScanInput{TableName: &table})
	if err != nil {
		t.Fatal(err)
	}
	for _, item := range out.Items {
		if key, ok := item["pk"].(*types.AttributeValueMemberS); ok {
			names = append(names, strings.TrimPrefix(key.Value, "LOCK#"))
		}
	}
	slices.Sort(names)
	return names
}

func mustRespond(f *wrappertest.Function, event, want string) {
	f.Helper()
	if res := f.Invoke(event); !strings.HasPrefix(string(res.Payload), `"`) || !strings.Contains(string(res.Payload), want) {
		f.Fatalf("%s: got %s, want a response with %q\n%s", event, res.Payload, want, f.Printed())
	}
}

func awaitLine(f *wrappertest.Function, text string) lambda.Event {
	f.Helper()
	return f.Await(text, func(e lambda.Event) bool { return e.Kind == lambda.EventLog && strings.Contains(e.Line, text) })
}

func TestWrapLocksScheduledEvents(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped")
	mustRespond(f, ruleEvent("a", 2), "token")
	f.MustSucceed(ruleEvent("a", 2), singleton.Duplicate)
	f.MustFail(ruleEvent("a", 1), "OutcomeError", trigger.NotRun+"a newer tick has completed")
	mustRespond(f, ruleEvent("b", 1), "token")
	mustRespond(f, `{"rawPath": "/"}`, "no run")
	want := []string{functionARN + "#rule/a", functionARN + "#rule/b"}
	if got := lockNames(t, f.DB.Client(), trigger.DefaultResource); !slices.Equal(got, want) {
		t.Errorf("locks %q, want %q", got, want)
	}
}

func TestWrapReleasesLockAfterPanic(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped")
	f.MustFail(payload(t, doing("panic"), due(1)), "string", "own panic")
	f.MustFail(payload(t, doing("panic"), due(1)), "string", "own panic")
	if strings.Contains(f.Printed(), "takeover") {
		t.Errorf("the second run had to take over:\n%s", f.Printed())
	}
}

func TestWrapWithInvalidSettingsFailsOnlyTicks(t *testing.T) {
	t.Parallel()
	for spec, want := range map[string]string{
		`{"policy": "never"}`:                     `Policy is "never"`,
		`{"name": "job"}`:                         "remove the name",
		`{"finishWithin": "1h", "partitions": 2}`: trigger.PartitionedVariable + "=true",
	} {
		f := shared(t, "wrapped", describe.Spec+"="+spec)
		f.MustFail(ruleEvent("a", 1), "joinError", want)
		mustRespond(f, `{"rawPath": "/"}`, "no run")
	}
}

func TestWrapToleratesVariablesOfAnotherSDK(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped", "AWS_RETRY_MODE=legacy")
	f.Invoke(ruleEvent("a", 1))
	f.MustSucceed(ruleEvent("a", 1), singleton.Duplicate)
}

const underWrapper = "SOLOTICK_RUN=http://127.0.0.1:0/ABCDEFGHIJKLMNOPQRSTUVWXYZ"

func TestWrapIgnoresPlaceholderForRunAPI(t *testing.T) {
	t.Parallel()
	mustRespond(shared(t, "wrapped", "SOLOTICK_RUN=http://127.0.0.1:0/run"), ruleEvent("a", 1), "token")
}

func TestWrapTakesNoLockUnderWrapperOrSAM(t *testing.T) {
	t.Parallel()
	for _, variable := range []string{underWrapper, "AWS_SAM_LOCAL=true"} {
		f := shared(t, "wrapped", variable)
		mustRespond(f, ruleEvent("a", 1), "no run")
		if locks := lockNames(t, f.DB.Client(), trigger.DefaultResource); len(locks) > 0 {
			t.Errorf("%s: locks %q", variable, locks)
		}
	}
}

func TestWrapKeepsHandlerUnderWrapper(t *testing.T) {
	name, value, _ := strings.Cut(underWrapper, "=")
	t.Setenv(name, value)
	errtext.AddSecret(fetchedSecret)

	echo := func(event any) (any, error) { return event, nil }
	useNumber := []golambda.Option{golambda.WithUseNumber(true)}
	const large = "9007199254740993"

	for name, c := range map[string]struct {
		handler      any
		inner, outer []golambda.Option
		event, want  string
	}{
		"options of Wrap":  {handler: echo, inner: useNumber, event: large, want: large},
		"options of Start": {handler: echo, outer: useNumber, event: large, want: large},
		"empty event":      {handler: func() {}, want: "null"},
		"reader":           {handler: func() (io.Reader, error) { return strings.NewReader("text"), nil }, event: "{}", want: "text"},
		"secret":           {handler: func() (int, error) { return 0, errors.New(fetchedSecret) }, event: "{}", want: "***"},
		"secret of Invoke": {handler: leakingInvoker{}, want: "***"},
		"no function":      {handler: 1, want: "handler kind int is not func"},
	} {
		got, err := golambda.NewHandlerWithOptions(solotick.Wrap(c.handler, c.inner...), c.outer...).Invoke(t.Context(), []byte(c.event))
		if err != nil {
			got = []byte(err.Error())
		}
		if string(got) != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}

	if built := golambda.NewHandler(echo); solotick.Wrap(built) != built {
		t.Error("Wrap replaced a handler from NewHandler, so the runtime cannot use its context or stream its response")
	}
}

type leakingInvoker struct{}

func (leakingInvoker) Invoke(context.Context, []byte) ([]byte, error) {
	return nil, errors.New(fetchedSecret)
}

func TestWrapEndsHandlerThatLosesLease(t *testing.T) {
	t.Parallel()
	for do, want := range map[string]string{"ignore": lambda.ErrorExit, "wait": "errorString"} {
		t.Run(do, func(t *testing.T) {
			t.Parallel()
			f := shared(t, "wrapped", describe.Spec+`={"lease": "4s"}`)
			result := make(chan lambda.Result)
			go func() {
				res, _ := f.Service.Invoke(t.Context(), "function", []byte(payload(t, doing(do), due(1))))
				result <- res
			}()
			f.Cut(awaitLine(f, "called with").Environment)
			if res := <-result; res.FunctionError != want || res.Duration > 30*time.Second {
				t.Errorf("got %s after %s, want %s long before the timeout\n%s", res.Payload, res.Duration, want, f.Printed())
			}
		})
	}
}

func TestWrapRunsPartitionsAndFinalStep(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped", describe.Spec+`={"finishWithin": "1h", "partitions": 2}`, trigger.PartitionedVariable+"=true", describe.Final+"=true")
	s := doing("page")
	f.MustSucceed(payload(t, s, due(1)), singleton.Continued)
	for _, partition := range []int{1, 0, 0, 1} {
		f.MustSucceed(payload(t, s, continued(1, partition)), singleton.Continued)
	}
	mustRespond(f, payload(t, s, continued(1, -1)), "final true")
	f.MustSucceed(payload(t, s, continued(1, 0)), singleton.Duplicate)
	awaitLine(f, `final true`)
	wantContains(t, f.Printed(), `partition 0 cursor "half"`, `partition 1 cursor "half"`)
	if n := strings.Count(f.Printed(), "called with "+payload(t, s, due(1))+"\n"); n != 5 {
		t.Errorf("%d of 5 calls had the usual event:\n%s", n, f.Printed())
	}
}

// Lambda retries a failed event twice. Neither a retry nor a continuation may override an operator.
func TestRetriesOfLongJobAreHarmless(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped", describe.Spec+`={"finishWithin": "1h"}`)
	locks, err := lockkit.New(f.DB.Client(), trigger.DefaultResource)
	if err != nil {
		t.Fatal(err)
	}
	deliveries := []string{payload(t, doing("fail"), due(1)), payload(t, doing("fail"), continued(1, -1))}
	f.MustFail(deliveries[0], "errorString", "own error")
	name, c := lockNames(t, f.DB.Client(), trigger.DefaultResource)[0], control.New(locks)
	first, err := c.Look(t.Context(), name)
	if err != nil || first.Chain == nil {
		t.Fatalf("state %+v: %v", first, err)
	}
	for _, event := range deliveries {
		f.MustFail(event, "errorString", "own error")
	}
	if s, err := c.Look(t.Context(), name); err != nil || !s.Chain.Deadline.Equal(first.Chain.Deadline) ||
		s.Chain.Attempts < first.Chain.Attempts || s.Chain.NextAttempt.Before(first.Chain.NextAttempt) {
		t.Errorf("retries changed %+v to %+v: %v", first.Chain, s.Chain, err)
	}
	if err := c.StopTick(t.Context(), name, "operator"); err != nil {
		t.Fatal(err)
	}
	for _, event := range deliveries {
		f.MustSucceed(event, singleton.Stopped)
	}
	if _, err := c.Pause(t.Context(), name, control.Pause{By: "operator", Why: "maintenance"}); err != nil {
		t.Fatal(err)
	}
	for _, event := range deliveries {
		f.MustSucceed(event, singleton.Paused)
	}
}

func TestWrapRejectsConstantInputOfLongJob(t *testing.T) {
	t.Parallel()
	f := shared(t, "wrapped", describe.Spec+`={"finishWithin": "1h"}`, trigger.InputsVariable+`=[{"n": 1}]`)
	f.MustFail(`{"n": 1}`, "errorString", `{"n":1,"tick":"<aws.scheduler.scheduled-time>"}`)
	mustRespond(f, ruleEvent("a", 1), "token")
}

func TestWrapDescribesItself(t *testing.T) {
	file := filepath.Join(t.TempDir(), "description")
	code, output := runMain(t, "wrapped", describe.File+"="+file)
	var got describe.Program
	text, err := os.ReadFile(file)
	if code != 0 || errors.Join(err, json.Unmarshal(text, &got)) != nil || !got.Adopted || got.Version != describe.Version {
		t.Errorf("exit code %d, description %s, output %s", code, text, output)
	}
}
