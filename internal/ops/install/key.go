package install

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
)

const (
	// grantDelay lets IAM apply a new grant before the table needs it.
	grantDelay = time.Minute
	// keyChangeTimeout limits the wait for DynamoDB to change the table's key.
	keyChangeTimeout = 15 * time.Minute

	keyWarning = `every role that uses the lock table needs kms:Decrypt on the key. solotick's policy grants it.
Roles with their own policies or a permissions boundary, including operators, must allow it before
the key is applied. Otherwise their jobs and commands fail. If the key is disabled, every job stops.`

	keyRemedy = "The key policy must let this account's IAM policies grant kms:Decrypt for tables named solotick*. Also check your service control policies and permissions boundary"
)

// ErrKey reports that a function with the lock policy cannot use a table that has the key.
var ErrKey = errors.New("the KMS key failed its test and was not applied")

// mentionsKMS recognizes a denial by KMS, which has the same error code as a denial by DynamoDB.
var mentionsKMS = regexp.MustCompile(`\bKMS\b|AWSKMS|\bkms:`)

// Warnings returns what a user must know before deploying the files of [Code.Write].
func (o Options) Warnings() string {
	var warnings []string
	if o.Settings[installation.TableKey] != "" {
		warnings = append(warnings, keyWarning)
	}
	if o.Settings[installation.AlertTopic] != "" {
		warnings = append(warnings, topicWarning)
	}
	return formatWarnings(warnings)
}

// managesKey reports whether the plan decides the table's key. Otherwise a key that was set
// manually stays.
func (p *Plan) managesKey() bool {
	_, given := p.options.Settings[installation.TableKey]
	return given || p.settings[installation.TableKey] != ""
}

// planKey keeps the key of a table that an earlier installation left, and adds the key's warnings.
func (p *Plan) planKey(ctx context.Context) error {
	key := p.settings[installation.TableKey]
	reused := p.settings[installation.ExistingTable] == "true"
	if p.changes(installation.TableKey) && key != "" {
		p.warnings = append(p.warnings, keyWarning)
	}
	keeps := p.creates() && reused && !p.managesKey()
	forPipeline := p.options.VerifyOnly && p.managesKey() && (p.creates() || reused)
	if !keeps && !forPipeline {
		return nil
	}
	current, _, err := p.account.tableKey(ctx)
	switch {
	case awserr.HasCode(err, "ResourceNotFoundException"): // no earlier installation has left a table
	case err != nil:
		return err
	case keeps:
		p.settings[installation.TableKey] = current
	case current != key:
		change := "Enabled=false"
		if key != "" {
			change = "Enabled=true,SSEType=KMS,KMSMasterKeyId=" + key
		}
		p.warnings = append(p.warnings, "CloudFormation cannot change the key of a table that an earlier installation left. After you deploy the stack, run:\n"+
			"aws dynamodb update-table --table-name solotick --sse-specification "+change+" --region "+p.account.region)
	}
	return nil
}

// grantKey prepares a running stack for its first key. If the stack's policies do not grant a key
// yet, it upgrades the stack without the key. The template also orders these steps, but
// CloudFormation does not wait for IAM to propagate.
func (a *Account) grantKey(ctx context.Context, s stack, template string, settings map[string]string) (stack, error) {
	installed, granted := s.parameters[installation.TableKey]
	if s.id == "" || installed != "" || settings[installation.TableKey] == "" {
		return s, nil
	}
	if !granted {
		withoutKey := maps.Clone(settings)
		withoutKey[installation.TableKey] = ""
		var err error
		if s, err = a.deploy(ctx, s, template, withoutKey); err != nil {
			return s, err
		}
	} else if time.Since(s.updated) > time.Hour { // a recent update may have added the grant
		return s, nil
	}
	a.logf("Waiting a minute for IAM to grant the key before the table uses it")
	if !wait.For(ctx, grantDelay) {
		return s, ctx.Err()
	}
	return s, nil
}

// tableKey returns the ARN of the lock table's key, or "" for an AWS owned key.
func (a *Account) tableKey(ctx context.Context) (key string, changing bool, _ error) {
	out, err := a.tables.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(installation.Name)})
	if err != nil {
		return "", false, fmt.Errorf("read the lock table's key: %w", err)
	}
	if d := out.Table.SSEDescription; d != nil && d.Status != types.SSEStatusDisabled {
		return aws.ToString(d.KMSMasterKeyArn), d.Status != types.SSEStatusEnabled, nil
	}
	return "", false, nil
}

// applyKey returns after the lock table uses the key, so that the previous key can be disabled. It
// changes the key itself if the stack did not, because the stack does not manage a reused table.
func (a *Account) applyKey(ctx context.Context, key string) error {
	spec := &types.SSESpecification{Enabled: aws.Bool(false)}
	if key != "" {
		spec = &types.SSESpecification{Enabled: aws.Bool(true), SSEType: types.SSETypeKms, KMSMasterKeyId: &key}
	}
	requested := false // DynamoDB allows only four changes a day
	for deadline := time.Now().Add(keyChangeTimeout); time.Now().Before(deadline); {
		current, changing, err := a.tableKey(ctx)
		applied := current == key && !changing
		if err != nil || applied {
			return err
		}
		if !changing && !requested {
			a.logf("Changing the key of table %s", installation.Name)
			_, err := a.tables.UpdateTable(ctx, &dynamodb.UpdateTableInput{TableName: aws.String(installation.Name), SSESpecification: spec})
			requested = err == nil || isAlreadyEncrypted(err)
			if !requested && !awserr.HasCode(err, "ResourceInUseException") {
				return fmt.Errorf("the stack is deployed, but the lock table still has its previous key: %w", err)
			}
		}
		if !wait.For(ctx, maxPollInterval) {
			return ctx.Err()
		}
	}
	return fmt.Errorf("DynamoDB did not change the lock table's key within %s: keep the previous key enabled, and run the command again", keyChangeTimeout)
}

// isAlreadyEncrypted reports whether a change was unnecessary, because DescribeTable was stale.
func isAlreadyEncrypted(err error) bool {
	return awserr.HasCode(err, "ValidationException") && strings.Contains(err.Error(), "already encrypted")
}
