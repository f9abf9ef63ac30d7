// Package canary tests the installation with a temporary stack of sample functions.
//
// A canary does not touch the user's functions or publish to the alert topic. The observer recognizes
// the samples by their names, and sends their alerts only to the canary's queue.
//
// A lock allows one canary at a time. Each canary records its random ID in the lock table before it
// creates any resource, so that the next canary can clean up after a killed canary.
//
// Findings contain only fixed text, numbers and error codes, so that users can publish them. The
// messages of AWS and of the functions go to the log.
package canary

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/install"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit"
)

const (
	// invokeTimeout exceeds the observer's timeout.
	invokeTimeout = 6 * time.Minute
	// stackTimeout limits the creation or deletion of a stack, which continues after Ctrl-C.
	stackTimeout = 15 * time.Minute
)

var (
	errOldObserver = errors.New("the installed observer does not support the canary, and would send its alerts to your team: run `solotick install` to upgrade it")
	errOldCommand  = errors.New("the installed observer is too new for this canary: upgrade the CLI")
	errRunning     = errors.New("another canary is running in this account and Region: retry after it finishes")
)

// Stacks creates and deletes stacks. [install.Account] implements it.
type Stacks interface {
	fmt.Stringer
	Installed(ctx context.Context) (install.Installed, error)
	CreateCanary(ctx context.Context, name, template string, parameters map[string]string) (outputs map[string]string, _ error)
	DeleteCanary(ctx context.Context, name string) error
}

// Config holds the dependencies of a [Canary].
type Config struct {
	AWS    aws.Config
	Stacks Stacks
	Log    io.Writer // receives progress, and errors in full
	// Emulated is set if the endpoint is not AWS. Checks that only AWS can answer are then not tried.
	Emulated bool
}

// Canary is one run of `solotick check --canary`.
type Canary struct {
	Config
	names
	installed    install.Installed
	observerRole string
	leftovers    []record

	functions *lambda.Client
	db        *dynamodb.Client
	queues    *sqs.Client
	locks     *lockkit.LockTable
}

// Prepare reads the installation and changes nothing. It rejects an observer that would treat the
// samples as the user's jobs.
func Prepare(ctx context.Context, config Config) (*Canary, error) {
	var id [4]byte
	rand.Read(id[:])
	c := &Canary{Config: config, db: dynamodb.NewFromConfig(config.AWS), queues: sqs.NewFromConfig(config.AWS)}
	c.functions = lambda.NewFromConfig(config.AWS, func(o *lambda.Options) {
		if client, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
			o.HTTPClient = client.WithTimeout(invokeTimeout)
		}
	})

	var err error
	c.installed, err = c.Stacks.Installed(ctx)
	if err != nil {
		return nil, err
	}

	observer, err := c.functions.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: new(installation.Observer)})
	if err != nil {
		return nil, fmt.Errorf("read function %s: %w", installation.Observer, err)
	}
	c.observerRole = aws.ToString(observer.Role)
	c.names, err = newNames(hex.EncodeToString(id[:]), aws.ToString(observer.FunctionArn))
	if err != nil {
		return nil, err
	}

	if err := c.requireObserver(ctx); err != nil {
		return nil, err
	}

	c.locks, err = lockkit.New(c.db, installation.Name, lockkit.WithHolderLabel("solotick check --canary"), lockkit.WithTTL(ttlAttribute, 24*time.Hour), lockkit.WithLogger(nil))
	if err != nil {
		return nil, err
	}

	c.leftovers, err = c.records(ctx)
	if err != nil {
		return nil, err
	}

	return c, nil
}

// requireObserver asks the observer's code, because a pipeline can deploy it without the template. An
// older observer returns an error. The invocation is synchronous, so that error raises no alarm.
func (c *Canary) requireObserver(ctx context.Context) error {
	var response installation.CanaryResponse
	request, err := json.Marshal(installation.CanaryRequest{Canary: &installation.CanaryCheck{}})
	if err == nil {
		err = c.invoke(ctx, installation.Observer, request, &response)
	}
	failed, responded := errors.AsType[*failure](err)
	switch {
	case responded && strings.Contains(failed.got, "Runtime."):
		return fmt.Errorf("function %s cannot start: %w", installation.Observer, err)
	case err != nil && !responded:
		return fmt.Errorf("invoke function %s: %w", installation.Observer, err)
	case response.Version < installation.CanaryVersion:
		return errOldObserver
	case response.Version > installation.CanaryVersion:
		return errOldCommand
	}
	return nil
}

// Stack returns the name of the canary's stack.
func (c *Canary) Stack() string { return c.name(stackPart) }

// String describes what [Canary.Run] will create and delete.
func (c *Canary) String() string {
	var b strings.Builder
	row := func(label, text string) { fmt.Fprintf(&b, "%-13s %s\n", label, text) }
	row("Installation", show.Clean(c.installed.Version)+" in "+c.Stacks.String())
	row("Stack", c.Stack()+", deleted at the end")
	row("  Functions", fmt.Sprintf("%d samples in Python, Node.js and Go, with an alias and 2 roles", len(layerSamples())+len(goSamples())))
	row("  Triggers", "2 rules and 2 schedules")
	row("  Data", "a table, and a queue for the samples' alerts")
	row("Lock table", "items for the samples in table "+installation.Name+", deleted at the end")
	for _, r := range c.leftovers {
		row("Cleanup", "stack "+installation.CanaryName(r.id, stackPart)+" and its items, unless that canary is still running")
	}
	row("Your jobs", "are not invoked or changed, and the alert topic gets no message")
	row("Time", "about ten minutes")
	return b.String()
}

// Run deploys the samples, passes each check's finding to report, and cleans up. If ctx is canceled,
// Run skips the remaining checks, cleans up and returns the cause.
func (c *Canary) Run(ctx context.Context, report func(check.Finding)) error {
	c.logf("Acquiring the canary's lock. If an earlier canary was killed, this takes %s.", lease)
	held, err := c.locks.Acquire(ctx, lockName(), lease, lockkit.GiveUpWhenAlive())
	if errors.Is(err, lockkit.ErrHeld) {
		return errRunning
	}
	if err != nil {
		return fmt.Errorf("acquire the canary's lock: %w", err)
	}
	ctx, cancel := held.Context(ctx)
	defer cancel()
	earlier := c.removeLeftovers(ctx, held)
	own := record{id: c.id, locks: c.allLocks()}
	startErr := c.save(ctx, own)
	if startErr == nil {
		(&run{Canary: c}).checkAll(ctx, report)
	}
	stopped := cmp.Or(context.Cause(ctx), startErr)
	if ctx.Err() != nil && held.Err() == nil {
		stopped = ctx.Err() // the cause of a signal does not wrap it
	}

	cleanup, cancelCleanup := context.WithTimeout(context.WithoutCancel(ctx), stackTimeout)
	defer cancelCleanup()
	c.logf("Cleaning up. If you interrupt this, the next canary finishes it.")
	removeErr := c.remove(cleanup, own)
	releaseErr := c.release(cleanup, held)
	err = errors.Join(removeErr, earlier, releaseErr)
	if err != nil {
		err = &failure{got: "not everything was deleted" + codeOf(err), detail: err.Error()}
	}
	report(c.finding(cleanupStep(), "the stack and all items are deleted", err))
	return stopped
}

func (c *Canary) logf(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		fmt.Fprintln(c.Log, show.Clean(strings.TrimRight(line, "\r\n")))
	}
}
