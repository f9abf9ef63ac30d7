package install

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/mail"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"golang.org/x/mod/semver"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
)

var (
	errDowngrade   = errors.New("upgrade the CLI, or add --downgrade")
	errNoRecipient = errors.New("nobody would receive the alerts of a new installation: add --email ADDRESS, or --topic ARN for your own SNS topic")
	errTable       = errors.New("table solotick exists but cannot be used")

	bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	policyARN  = regexp.MustCompile(`^arn:[a-z-]+:iam::\w+:policy/\S+$`)
	keyARN     = regexp.MustCompile("^" + installation.KeyPattern + "$")
	topicARN   = regexp.MustCompile("^" + installation.TopicPattern + "$")
)

// Options configures an installation.
type Options struct {
	// Settings holds template parameters. An omitted parameter keeps its installed value.
	Settings   map[string]string
	Version    string // the CLI's version; empty for a build from a clone
	Downgrade  bool   // allow replacing a newer version
	VerifyOnly bool   // only test the lock policy, the key and the topic
}

// Validate checks the settings without contacting AWS.
func (o Options) Validate() error {
	if v, ok := o.Settings[installation.LockAccess]; ok && v != installation.FunctionAccess && v != installation.TableAccess {
		return fmt.Errorf("invalid --lock-access %q: must be function or table", v)
	}
	if v, ok := o.Settings[installation.CodeBucket]; ok && !bucketName.MatchString(v) {
		return fmt.Errorf("invalid --bucket %q: must be a bucket name, without s3://", v)
	}
	if v := o.Settings[installation.PermissionsBoundary]; v != "" && !policyARN.MatchString(v) {
		return fmt.Errorf("invalid --permissions-boundary %q: must be the ARN of a managed policy", v)
	}
	if v := o.Settings[installation.TableKey]; v != "" && !keyARN.MatchString(v) {
		return fmt.Errorf("invalid --kms-key %q: must be the ARN of a key, not an alias or a key ID", v)
	}
	if v := o.Settings[installation.AlertTopic]; v != "" && !topicARN.MatchString(v) {
		return fmt.Errorf("invalid --topic %q: must be the ARN of a standard SNS topic", v)
	}
	if v := o.Settings[installation.AlertEmail]; v != "" {
		if parsed, err := mail.ParseAddress(v); err != nil || parsed.Address != v {
			return fmt.Errorf("invalid --email %q: must be one address, such as oncall@example.com", v)
		}
	}
	if v := o.Settings[installation.AlertTag]; v != "" {
		return installation.CheckAlertTag("--alert-tag", v)
	}
	return nil
}

// Plan describes what [Account.Apply] will do.
type Plan struct {
	account  *Account
	options  Options
	current  stack
	settings map[string]string // all template parameters
	warnings []string
}

// Plan reads the account's state and changes nothing. It waits for a deployment in progress.
func (a *Account) Plan(ctx context.Context, o Options) (*Plan, error) {
	for flag, name := range map[string]string{"kms-key": installation.TableKey, "topic": installation.AlertTopic} {
		if parsed, err := arn.Parse(o.Settings[name]); err == nil && parsed.Region != a.region {
			return nil, fmt.Errorf("invalid --%s %q: must be in Region %s", flag, o.Settings[name], a.region)
		}
	}

	s, err := a.awaitIdle(ctx, installation.Name)
	if err != nil {
		return nil, err
	}

	p := &Plan{account: a, options: o, current: s}
	p.settings, err = defaults(sharedTemplate)
	if err != nil {
		return nil, err
	}
	p.settings[installation.CodeBucket] = a.defaultBucket()
	var unknown []string
	if !p.creates() {
		unknown = p.keepInstalledSettings()
	}
	maps.Copy(p.settings, o.Settings)

	switch {
	case o.VerifyOnly:
		// Test the per-function policy even if it is not installed, to show whether it would work.
		p.settings[installation.LockAccess] = cmp.Or(o.Settings[installation.LockAccess], installation.FunctionAccess)
	case p.creates():
		if p.settings[installation.AlertEmail] == "" && p.settings[installation.AlertTopic] == "" {
			return nil, errNoRecipient
		}

		exists, err := a.hasTable(ctx)
		if err != nil {
			return nil, err
		}
		p.settings[installation.ExistingTable] = strconv.FormatBool(exists)
	default:
		if err := p.checkUpdate(unknown); err != nil {
			return nil, err
		}
	}

	if err := p.planKey(ctx); err != nil {
		return nil, err
	}
	if p.newTopic() != "" && !o.VerifyOnly {
		p.warnings = append(p.warnings, topicWarning)
	}

	return p, nil
}

// keepInstalledSettings copies the stack's parameters to the plan. It returns the settings that this
// CLI does not know, because a newer CLI has set them, as sorted NAME=VALUE pairs.
func (p *Plan) keepInstalledSettings() (unknown []string) {
	for name, value := range p.current.parameters {
		if _, known := p.settings[name]; known {
			p.settings[name] = value
		} else if value != "" {
			unknown = append(unknown, name+"="+value)
		}
	}
	slices.Sort(unknown)
	return unknown
}

// checkUpdate rejects an update of a failed stack, and a downgrade that the user has not allowed.
func (p *Plan) checkUpdate(unknownSettings []string) error {
	a := p.account
	s := p.current
	o := p.options
	switch {
	case s.status == stacktypes.StackStatusUpdateRollbackFailed:
		return a.withRemedy(a.failure(s), "aws cloudformation continue-update-rollback --stack-name "+s.name)
	case s.status == stacktypes.StackStatusUpdateFailed:
		// The failed update was deployed with rollback disabled.
		return a.withRemedy(a.failure(s), "aws cloudformation rollback-stack --stack-name "+s.name)
	case s.status == stacktypes.StackStatusCreateFailed, s.status == stacktypes.StackStatusDeleteFailed:
		return a.withRemedy(a.failure(s), "solotick uninstall")
	case semver.Compare(o.Version, s.version()) < 0 && !o.Downgrade: // a build from a clone counts as older than every release
		return fmt.Errorf("%s is installed, but this CLI is %s: %w", s.version(), cmp.Or(o.Version, devel), errDowngrade)
	case len(unknownSettings) > 0 && !o.Downgrade: // builds from a clone have no version to compare
		return fmt.Errorf("this CLI would remove the installed settings %s: %w", strings.Join(unknownSettings, ", "), errDowngrade)
	}
	return nil
}

// defaults returns the parameters of a template with their default values. An upgrade keeps the
// installed value of every parameter that the template declares.
func defaults(template string) (map[string]string, error) {
	var parsed struct {
		Parameters map[string]struct{ Default string }
	}
	if err := json.Unmarshal([]byte(template), &parsed); err != nil {
		return nil, fmt.Errorf("read the template's parameters: %w", err)
	}
	values := map[string]string{}
	for name, p := range parsed.Parameters {
		values[name] = p.Default
	}
	return values, nil
}

func (p *Plan) creates() bool { return p.current.id == "" || p.current.rolledBack() }

// changes reports whether a parameter differs from its installed value.
func (p *Plan) changes(name string) bool {
	if p.creates() {
		return p.settings[name] != ""
	}
	return p.settings[name] != p.current.parameters[name]
}

// verifies reports whether the plan tests the per-function lock policy.
func (p *Plan) verifies() bool {
	return p.settings[installation.LockAccess] == installation.FunctionAccess
}

// newTopic returns the topic to test, or "". An upgrade does not test the installed topic, because
// the topic's subscribers receive the test messages.
func (p *Plan) newTopic() string {
	if !p.changes(installation.AlertTopic) {
		return ""
	}
	return p.settings[installation.AlertTopic]
}

// probes reports whether the plan needs the temporary stack.
func (p *Plan) probes() bool {
	return p.options.VerifyOnly || p.verifies() || p.settings[installation.TableKey] != "" || p.newTopic() != ""
}

// hasTable reports whether the lock table of an earlier installation exists. It returns an
// error if a table has that name but cannot serve as the lock table.
func (a *Account) hasTable(ctx context.Context) (bool, error) {
	name := aws.String(installation.Name)
	out, err := a.tables.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: name})
	if awserr.HasCode(err, "ResourceNotFoundException") {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("check for an existing lock table: %w", err)
	}

	var keys []string
	for _, k := range out.Table.KeySchema {
		for _, d := range out.Table.AttributeDefinitions {
			if aws.ToString(d.AttributeName) == aws.ToString(k.AttributeName) && d.AttributeType == types.ScalarAttributeTypeS {
				keys = append(keys, aws.ToString(k.AttributeName))
			}
		}
	}
	switch {
	case !slices.Equal(keys, []string{"pk", "sk"}):
		return false, fmt.Errorf("%w: it must have a partition key named pk and a sort key named sk, both of type String", errTable)
	case slices.ContainsFunc(out.Table.Replicas, func(r types.ReplicaDescription) bool { return aws.ToString(r.RegionName) != a.region }):
		return false, fmt.Errorf("%w: it has replicas, so two Regions could grant the same lock", errTable)
	case out.Table.TableStatus == types.TableStatusDeleting:
		return false, fmt.Errorf("%w: it is being deleted; retry in a minute", errTable)
	}

	ttl, err := a.tables.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: name})
	if err != nil {
		return false, fmt.Errorf("read the lock table's TTL setting: %w", err)
	}
	if d := ttl.TimeToLiveDescription; d == nil || aws.ToString(d.AttributeName) != "expires" {
		return false, a.withRemedy(fmt.Errorf("%w: TTL must be enabled on the expires attribute", errTable),
			"aws dynamodb update-time-to-live --table-name solotick --time-to-live-specification Enabled=true,AttributeName=expires")
	}

	return true, nil
}

// String describes the plan for the confirmation prompt.
func (p *Plan) String() string {
	var b strings.Builder
	row := func(label, text string) { fmt.Fprintf(&b, "%-12s %s\n", label, text) }

	a := p.account
	row("Account", a.caller.AccountID+", as "+a.caller.Resource)
	row("Region", a.region)
	row("Code bucket", p.settings[installation.CodeBucket])
	if boundary := p.settings[installation.PermissionsBoundary]; boundary != "" {
		row("Boundary", boundary)
	}
	if key := p.settings[installation.TableKey]; key != "" {
		row("Table key", key)
	} else if p.changes(installation.TableKey) {
		row("Table key", "return to an AWS owned key")
	}
	if topic := p.settings[installation.AlertTopic]; topic != "" {
		row("Alert topic", topic)
	} else if p.changes(installation.AlertTopic) {
		row("Alert topic", "return to the installation's own topic")
	}

	if p.probes() {
		row("Policy test", "temporary stack "+probeStack+" with a function, role, event bus and two tables")
	}
	if p.newTopic() != "" {
		row("Topic test", "sends a test message and a temporary alarm's OK notification to the topic")
	}

	if p.options.VerifyOnly {
		return b.String() + formatWarnings(p.warnings)
	}

	action := "create with version "
	table := "kept if you uninstall"
	access := "only its own locks"
	if p.current.rolledBack() {
		action = "delete the failed stack, then " + action
	} else if !p.creates() {
		action = "update from " + p.current.version() + " to "
	}
	if p.settings[installation.ExistingTable] == "true" {
		table = "reuse the existing table"
	}
	if p.settings[installation.LockAccess] == installation.TableAccess {
		access = "EVERY lock in the table"
	}

	row("Stack", installation.Name+": "+action+cmp.Or(p.options.Version, devel))
	row("  Table", installation.Name+": "+table)
	row("  Event bus", installation.Name)
	row("  Layer", installation.Name)
	row("  Policy", installation.Policy(a.region)+": a function can use "+access)
	row("  Function", installation.Observer+": reads the settings of all functions and schedules, reads function tags, and invokes functions with the tag "+installation.ContinueTag)
	row("  Alerts", "SNS topic, three alarms and a dashboard; email: "+cmp.Or(p.settings[installation.AlertEmail], "none"))
	row("  Events", "one per alert, with the source "+installation.AlertSource+" and the function's tag "+cmp.Or(p.settings[installation.AlertTag], installation.DefaultAlertTag))
	row("Cost", "about $0.65 a month, plus discovery time and up to $3 for the dashboard")

	return b.String() + formatWarnings(p.warnings)
}

func formatWarnings(warnings []string) string {
	var b strings.Builder
	for _, w := range warnings {
		fmt.Fprintf(&b, "\nwarning: %s\n", w)
	}
	return b.String()
}
