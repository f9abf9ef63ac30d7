package canary

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/install"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// stack holds the functions that delete a stack's resources.
type stack struct{ undo []func() }

// process is one `solotick check --canary`. It implements [Stacks] by interpreting the template.
type process struct {
	*world
	*Canary
	disconnected atomic.Bool
	interrupt    context.CancelFunc
	// onProgress is called for each line of the log.
	onProgress func(line string)

	log    lockedBuffer
	report check.Report
}

func (w *world) prepare(emulated bool) (*process, error) {
	p := &process{world: w}
	var err error
	p.Canary, err = Prepare(w.Context(), Config{AWS: w.config(&p.disconnected), Stacks: p, Log: p, Emulated: emulated})
	return p, err
}

func (w *world) newCanary() *process {
	w.Helper()
	p, err := w.prepare(false)
	w.check(err)
	return p
}

func (p *process) run() error {
	ctx, cancel := context.WithCancel(p.Context())
	defer cancel()
	p.interrupt = cancel
	return p.Run(ctx, p.report.Add)
}

// at calls f when the canary logs a line that starts with text.
func (p *process) at(text string, f func()) *process {
	p.onProgress = func(line string) {
		if strings.HasPrefix(line, text) {
			f()
		}
	}
	return p
}

func (p *process) kill() {
	p.disconnected.Store(true)
	p.interrupt()
}

func (p *process) Write(line []byte) (int, error) {
	if p.onProgress != nil {
		p.onProgress(string(line))
	}
	return p.log.Write(line)
}

func (p *process) String() string { return "account 000000000000 (us-east-1)" }

func (p *process) Installed(context.Context) (install.Installed, error) {
	return install.Installed{Version: "v0.5.0+" + private, Layer: "arn:aws:lambda:us-east-1:000000000000:layer:solotick:1"}, nil
}

type resource struct {
	Type       string
	Properties object
}

func (p *process) CreateCanary(ctx context.Context, name, template string, _ map[string]string) (map[string]string, error) {
	var parsed struct{ Resources map[string]resource }
	if err := json.Unmarshal([]byte(template), &parsed); err != nil || p.disconnected.Load() {
		return nil, errors.Join(err, errKilled)
	}
	s := &stack{}
	p.locked(func() { p.stacks[name] = s })
	fmt.Fprintln(p, "Deploying stack", name)
	for _, id := range slices.Sorted(maps.Keys(parsed.Resources)) {
		time.Sleep(4 * time.Second) // so that a regular check sees half of the stack
		if p.resource != nil {
			if err := p.resource(id, parsed.Resources[id].Properties); err != nil {
				return nil, fmt.Errorf("stack %s is in state ROLLBACK_COMPLETE: %s: %w", name, id, err)
			}
		}
		p.locked(func() {
			s.undo = append(s.undo, p.create(context.WithoutCancel(ctx), parsed.Resources, parsed.Resources[id]))
		})
	}
	return map[string]string{queueOutput: "https://sqs.example/000000000000/" + p.name(queuePart)}, ctx.Err()
}

func (p *process) DeleteCanary(ctx context.Context, name string) error {
	var s *stack
	if p.locked(func() { s = p.stacks[name] }); p.disconnected.Load() || p.stuckStacks {
		return errors.New("DELETE_FAILED: " + private)
	}
	for i := 0; s != nil && i < len(s.undo); i++ {
		time.Sleep(4 * time.Second)
		p.locked(s.undo[i])
	}
	p.locked(func() { delete(p.stacks, name) })
	return ctx.Err()
}

// targetOf resolves a reference to a function or an alias.
func targetOf(all map[string]resource, reference any) string {
	r, _ := reference.(object)
	id, _ := r["Ref"].(string)
	if attribute, ok := r["Fn::GetAtt"].([]any); ok {
		id = fmt.Sprint(attribute[0])
	}
	properties := all[id].Properties
	if name, ok := properties["FunctionName"].(string); ok {
		return name
	}
	return fmt.Sprint(targetOf(all, properties["FunctionName"]), ":", properties["Name"])
}

// create adds a resource to the account, and returns the function that deletes it.
func (p *process) create(ctx context.Context, all map[string]resource, r resource) (undo func()) {
	a, text := p.account, func(name string) string { s, _ := r.Properties[name].(string); return s }
	switch name := text("Name"); r.Type {
	case "AWS::DynamoDB::Table":
		if err := dynamotest.CreateTable(ctx, p.world.db.Client(), text("TableName"), "id", ""); err != nil {
			p.Error(err)
		}
		return func() {
			_, _ = p.world.db.Client().DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: new(text("TableName"))})
		}
	case "AWS::SQS::Queue":
		p.world.queues[text("QueueName")] = nil
		return func() { delete(p.world.queues, text("QueueName")) }
	case "AWS::Lambda::Function":
		return p.addFunction(text("FunctionName"), r.Properties)
	case "AWS::Lambda::Alias":
		function, _ := r.Properties["FunctionName"].(object)
		return p.addFunction(targetOf(all, function)+":"+name, all[fmt.Sprint(function["Ref"])].Properties)
	case "AWS::Events::Rule":
		var targets []object
		list, _ := r.Properties["Targets"].([]any)
		for _, item := range list {
			target, _ := item.(object)
			targets = append(targets, object{"Arn": accounttest.FunctionARN + targetOf(all, target["Arn"])})
		}
		a.Rule(name, text("ScheduleExpression"), "", "")["Targets"] = targets
		p.fire(a.Rules, name, fmt.Sprint(targets[0]["Arn"]), "", text("State")) //nolint:contextcheck // an invocation outlives its caller
		return func() { delete(a.Rules, name) }
	case "AWS::Scheduler::Schedule":
		target, _ := r.Properties["Target"].(object)
		input, _ := target["Input"].(string)
		a.Schedule(name, text("ScheduleExpression"), targetOf(all, target["Arn"]), input)["Arn"] = p.arn("scheduler", "schedule/default/"+name)
		p.fire(a.Schedules, name, accounttest.FunctionARN+targetOf(all, target["Arn"]), input, text("State")) //nolint:contextcheck // an invocation outlives its caller
		return func() { delete(a.Schedules, name) }
	}
	return func() {}
}

func (p *process) addFunction(name string, properties object) (undo func()) {
	f := p.account.Function(name)
	for _, key := range []string{"Runtime", "Timeout", "Environment", "Architectures"} {
		f[key] = properties[key]
	}
	if properties["Layers"] != nil {
		f["Layers"] = []object{{"Arn": p.installed.Layer}}
	}
	if tags, _ := properties["Tags"].([]any); len(tags) > 0 {
		tag, _ := tags[0].(object)
		f["Tags"] = object{fmt.Sprint(tag["Key"]): tag["Value"]}
	}
	return func() { delete(p.account.Functions, name) }
}

// fire delivers a trigger's ticks until it is deleted.
func (w *world) fire(triggers map[string]object, name, target, input, state string) {
	source := trigger.Source{ARN: fmt.Sprint(triggers[name]["Arn"]), Input: input}
	times, err := schedule.Parse(fmt.Sprint(triggers[name]["ScheduleExpression"]), "")
	if err != nil {
		w.Error(err)
		return
	}
	w.running.Go(func() {
		for exists := state == ""; exists; {
			due := times.Next(time.Now())
			timer := time.NewTimer(min(time.Until(due), time.Hour) + time.Second)
			select {
			case <-w.stop:
				timer.Stop()
				return
			case <-timer.C:
			}
			event, _ := source.Event(due)
			if w.locked(func() { exists = triggers[name] != nil && !due.IsZero() }); exists && time.Now().After(due) {
				_, _ = w.invoke(target, event)
			}
		}
	})
}

// leftovers lists the stacks, and the lock table's items other than the user's and the observer's own.
func (w *world) leftovers() (all []string) {
	w.Helper()
	time.Sleep(time.Minute) // for late events and a regular check
	w.locked(func() { all = slices.Collect(maps.Keys(w.stacks)) })
	out, err := w.db.Client().Scan(w.Context(), &dynamodb.ScanInput{TableName: new("solotick")})
	w.check(err)
	for _, item := range out.Items {
		partition, _ := attribute.Text(item[partitionKey])
		sort, _ := attribute.Text(item[sortKey])
		if key := strings.ReplaceAll(partition+" "+sort, lookalike, ""); strings.Contains(strings.ToLower(key), "canary") {
			all = append(all, key)
		}
	}
	return all
}

func (w *world) wantNothingLeft() {
	w.Helper()
	if left := w.leftovers(); len(left) > 0 {
		w.Errorf("left behind:\n%s", strings.Join(left, "\n"))
	}
}
