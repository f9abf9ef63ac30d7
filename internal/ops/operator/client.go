// Package operator is what the operator's commands do, without their flags: it
// finds the jobs of a deployed stack or of a lock table, looks at them, changes
// their controls, runs them, and tells why one did not run. There is a file for each
// topic. What a job's item means is package control's, the reason for a missing
// run is package why's, and how it looks is package show's.
package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Client reaches the jobs of a deployed stack, or those of a lock table alone. A table
// knows nothing but the locks in it, so any name is taken for a job there, and there are
// no schedules, functions or queues. It is safe for concurrent use.
type Client struct {
	stack    string // "": a table alone
	manifest manifest.Manifest
	locks    *lockkit.LockTable
	controls *control.Controls
	history  *history.Store // nil: the table has no sort key, so it has no history
	bus      *bus.Bus       // nil: there is none
	aws      connection
}

// OpenStack reads from its parameters where the parts of a deployed stack are.
func OpenStack(ctx context.Context, a Access, name, label string) (*Client, error) {
	conn, err := a.connect(ctx)
	if err != nil {
		return nil, err
	}
	client, path := ssm.NewFromConfig(conn.Config), manifest.Path(name)
	found, err := parameters(ctx, client, path)
	if err != nil {
		return nil, conn.explain(err, "ssm:GetParametersByPath", "the parameters below "+path)
	}
	if len(found) == 0 {
		return nil, &ServiceError{Text: fmt.Sprintf("there is no stack %q in Region %s: check --stack and --region%s", name, conn.Region, otherStacks(ctx, client))}
	}
	c := &Client{stack: name, aws: conn}
	if c.manifest, err = manifest.Read(found); err != nil {
		return nil, err
	}
	return c, c.open(label)
}

// parameters reads all parameters below a path of the Parameter Store. A path that does
// not exist has none; that is no error.
func parameters(ctx context.Context, client *ssm.Client, path string) ([]manifest.Parameter, error) {
	var all []manifest.Parameter
	in := &ssm.GetParametersByPathInput{Path: &path, Recursive: aws.Bool(true)}
	for pages := ssm.NewGetParametersByPathPaginator(client, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, p := range page.Parameters {
			all = append(all, manifest.Parameter{Name: aws.ToString(p.Name), Value: aws.ToString(p.Value)})
		}
	}
	return all, nil
}

// otherStacks names the stacks that there are, as far as that can be read.
func otherStacks(ctx context.Context, client *ssm.Client) string {
	all, err := parameters(ctx, client, manifest.Root)
	if err != nil || len(all) == 0 {
		return ""
	}
	var names []string
	for _, p := range all {
		name, _, _ := strings.Cut(strings.TrimPrefix(p.Name, manifest.Root+"/"), "/")
		names = append(names, name)
	}
	slices.Sort(names)
	return "; there are " + strings.Join(slices.Compact(names), ", ")
}

// OpenTable asks a lock table for its keys and its time-to-live attribute.
func OpenTable(ctx context.Context, a Access, name, label string) (*Client, error) {
	a.Endpoint = cmp.Or(a.DynamoDB, a.Endpoint) // nothing else is asked
	conn, err := a.connect(ctx)
	if err != nil {
		return nil, err
	}
	client, resource := conn.dynamoDB(), fmt.Sprintf("the table %q", name)
	out, err := client.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &name})
	if err != nil {
		return nil, conn.explain(err, "dynamodb:DescribeTable", resource)
	}
	// A pause must not expire with the item it is on.
	ttl, err := client.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: &name})
	if err != nil {
		return nil, conn.explain(err, "dynamodb:DescribeTimeToLive", resource)
	}
	table := manifest.Table{Name: name}
	if d := ttl.TimeToLiveDescription; d != nil {
		table.TTLAttribute = aws.ToString(d.AttributeName)
	}
	for _, k := range out.Table.KeySchema {
		if k.KeyType == types.KeyTypeHash {
			table.PartitionKey = aws.ToString(k.AttributeName)
		} else {
			table.SortKey = aws.ToString(k.AttributeName)
		}
	}
	c := &Client{aws: conn, manifest: manifest.Manifest{Table: table}}
	return c, c.open(label)
}

// open makes what reads and writes the locks.
func (c *Client) open(label string) error {
	t, client := c.manifest.Table, c.aws.dynamoDB()
	options := []lockkit.Option{lockkit.WithKeys(t.PartitionKey, t.SortKey), lockkit.WithHolderLabel(label)}
	if t.TTLAttribute != "" {
		options = append(options, lockkit.WithTTL(t.TTLAttribute, 0))
	}
	var err error
	if c.locks, err = lockkit.New(client, t.Name, options...); err != nil {
		return err
	}
	c.controls = control.New(c.locks)
	if t.SortKey != "" {
		c.history, err = history.New(client, history.Config{Table: t.Name, PartitionKey: t.PartitionKey, SortKey: t.SortKey, TTLAttribute: t.TTLAttribute})
	}
	if err == nil && c.manifest.Bus != "" {
		c.bus, err = bus.New(c.manifest.Bus, func() bus.Client { return eventbridge.NewFromConfig(c.aws.Config) })
	}
	return err
}

// Deployed returns the manifest of a stack, and the configuration and client for its
// services, for checks that send other requests than this package.
func (c *Client) Deployed() (manifest.Manifest, aws.Config, *dynamodb.Client) {
	return c.manifest, c.aws.Config, c.aws.dynamoDB()
}

// Jobs returns the jobs with these names, or all of the stack without any. An
// unknown name is an error that lists the known ones.
func (c *Client) Jobs(names ...string) ([]manifest.Job, error) {
	if len(names) == 0 {
		if c.stack == "" {
			return nil, errors.New("a table does not know its jobs: name them, or use --stack")
		}
		return c.manifest.Jobs, nil
	}
	var jobs []manifest.Job
	for _, name := range names {
		j, err := c.Job(name)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, j)
	}
	return jobs, nil
}

// Job returns the job with this name.
func (c *Client) Job(name string) (manifest.Job, error) {
	if c.stack == "" {
		return manifest.Job{Spec: job.Spec{Name: name}}, nil
	}
	i := slices.IndexFunc(c.manifest.Jobs, func(j manifest.Job) bool { return j.Spec.Name == name })
	if i < 0 {
		meant := ""
		if similar := similarTo(name, c.Names()); len(similar) > 0 { // a Japanese space is hard to tell from another
			meant = fmt.Sprintf(" (did you mean %s?)", show.Quote(similar[0]))
		}
		return manifest.Job{}, fmt.Errorf("stack %s has no job %s%s: it has %s", c.stack, show.Quote(name), meant, strings.Join(c.Names(), ", "))
	}
	return c.manifest.Jobs[i], nil
}

// Names returns the names of the stack's jobs.
func (c *Client) Names() []string {
	var names []string
	for _, j := range c.manifest.Jobs {
		names = append(names, j.Spec.Name)
	}
	return names
}

// Look reads a job's lock.
func (c *Client) Look(ctx context.Context, name string) (control.State, error) {
	s, err := c.controls.Look(ctx, name)
	return s, c.aws.explain(err, "dynamodb:GetItem", c.table())
}

// table names the lock table in the error of a request that failed.
func (c *Client) table() string { return fmt.Sprintf("the table %q", c.manifest.Table.Name) }

// explainHistory explains the error of a request that reads the history.
func (c *Client) explainHistory(err error) error {
	return c.aws.explain(err, "dynamodb:Query", fmt.Sprintf("the history in table %q", c.manifest.Table.Name))
}

// Zone is where a job's times are read: that of its schedule, or for a job without
// one this machine's.
func Zone(j manifest.Job) *time.Location {
	if j.Spec.Schedule == "" {
		return time.Local
	}
	zone, err := time.LoadLocation(j.Spec.TimeZone) // "" is UTC
	if err != nil {
		return time.UTC
	}
	return zone
}
