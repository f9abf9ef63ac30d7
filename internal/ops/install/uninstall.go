package install

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/installation"
)

// ErrNotInstalled reports that the installation does not exist.
var ErrNotInstalled = errors.New("solotick is not installed")

// inUseError lists the functions, aliases and IAM identities that need the installation.
type inUseError struct{ users []string }

func (e *inUseError) Error() string {
	for _, name := range e.users {
		if id := installation.CanaryOf(name); id != "" {
			return "canary " + id + " is running, or was killed: run `solotick check --canary`, which cleans up after it, and retry"
		}
	}
	return "the layer or policy is still used by " + abbreviate(e.users) + ": remove the layer, the policy and AWS_LAMBDA_EXEC_WRAPPER from each function, deploy, and retry"
}

func abbreviate(names []string) string {
	const limit = 10
	if len(names) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
	}
	return strings.Join(names, ", ")
}

// Uninstall deletes everything except the lock table. It first passes a summary to the confirm
// function, and stops if that function returns an error. It fails if the installation is in use.
//
// If the stack does not exist, Uninstall deletes any leftover resources and returns
// [ErrNotInstalled].
func (a *Account) Uninstall(ctx context.Context, confirm func(what string) error) error {
	s, err := a.awaitIdle(ctx, installation.Name)
	if err != nil {
		return err
	}
	users, versions, err := a.layerUsers(ctx)
	if err != nil {
		return fmt.Errorf("find the functions that use the layer: %w", err)
	}
	// Also check roles, because a container image function uses the policy without the layer.
	roles, err := a.policyUsers(ctx)
	if err != nil {
		return fmt.Errorf("find the roles that have the policy: %w", err)
	}
	users = append(users, roles...)
	if len(users) > 0 {
		return &inUseError{users: users}
	}
	if s.id == "" {
		a.logf("Stack %s does not exist. Only leftover resources will be deleted.", s.name)
	}
	if len(versions) > 0 {
		a.logf("These published function versions still use the solotick layer, so their scheduled invocations will fail after the uninstall: %s", abbreviate(versions))
	}
	if err := confirm(fmt.Sprintf("This deletes stack %s, its layer versions and bucket %s in %s", s.name, a.defaultBucket(), a)); err != nil {
		return err
	}
	for _, name := range []string{probeStack, s.name} {
		if err := a.deleteStack(ctx, name); err != nil {
			return err
		}
	}
	if err := a.deleteLayers(ctx); err != nil {
		return fmt.Errorf("delete old layer versions: %w", err)
	}
	switch err := a.deleteBucket(ctx); {
	case awserr.HasCode(err, "BucketNotEmpty", "AccessDenied"):
		a.logf("Bucket %s was not deleted: %v", a.defaultBucket(), err)
	case err != nil && !awserr.HasCode(err, "NoSuchBucket"):
		return fmt.Errorf("delete bucket %s: %w", a.defaultBucket(), err)
	}
	if s.id == "" {
		return fmt.Errorf("%w in %s", ErrNotInstalled, a)
	}

	a.logTableDeletion()
	return nil
}

// logTableDeletion prints the commands that delete the lock table.
func (a *Account) logTableDeletion() {
	// With the plain name, the wrong profile would delete another account's table.
	table := a.arn("dynamodb", a.region, "table/"+installation.Name)
	target := shell.Line("--table-name", table, "--region", a.region)
	if endpoint := a.tables.Options().BaseEndpoint; endpoint != nil {
		target += " " + shell.Line("--endpoint-url", *endpoint)
	}

	a.logf("To also delete the lock table, with every job's progress and history, run this in account %s:", a.caller.AccountID)
	a.logf("  aws dynamodb update-table %s --no-deletion-protection-enabled", target)
	a.logf("  aws dynamodb wait table-exists %s", target)
	a.logf("  aws dynamodb delete-table %s", target)
}

// layerUsers returns the functions and aliases that use the layer. It returns published
// versions separately, because they must not block an uninstall: users cannot edit them, and
// some tools never delete them.
func (a *Account) layerUsers(ctx context.Context) (users, versions []string, err error) {
	prefix := a.arn("lambda", a.region, "layer:"+installation.Name+":")
	isOurs := func(l types.Layer) bool { return strings.HasPrefix(aws.ToString(l.Arn), prefix) }

	published := map[string][]string{}
	for pages := lambda.NewListFunctionsPaginator(a.functions, &lambda.ListFunctionsInput{FunctionVersion: types.FunctionVersionAll}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, f := range page.Functions {
			if !slices.ContainsFunc(f.Layers, isOurs) {
				continue
			}
			name := aws.ToString(f.FunctionName)
			version := aws.ToString(f.Version)
			if strings.HasPrefix(version, "$LATEST") {
				users = append(users, name)
			} else {
				published[name] = append(published[name], version)
				versions = append(versions, name+":"+version)
			}
		}
	}

	for name, numbers := range published {
		for pages := lambda.NewListAliasesPaginator(a.functions, &lambda.ListAliasesInput{FunctionName: &name}); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				return nil, nil, err
			}
			for _, alias := range page.Aliases {
				if slices.ContainsFunc(numbers, func(version string) bool { return routesTo(alias, version) }) {
					users = append(users, name+":"+aws.ToString(alias.Name))
				}
			}
		}
	}

	slices.Sort(users)
	return users, versions, nil
}

func routesTo(alias types.AliasConfiguration, version string) bool {
	weighted := alias.RoutingConfig != nil && alias.RoutingConfig.AdditionalVersionWeights[version] > 0
	return aws.ToString(alias.FunctionVersion) == version || weighted
}

func (a *Account) policyUsers(ctx context.Context) (users []string, err error) {
	policy := a.arn("iam", "", "policy/"+installation.Policy(a.region))
	for pages := iam.NewListEntitiesForPolicyPaginator(a.policies, &iam.ListEntitiesForPolicyInput{PolicyArn: &policy}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if awserr.HasCode(err, "NoSuchEntity") {
			break
		}
		if err != nil {
			return nil, err
		}
		for _, role := range page.PolicyRoles {
			users = append(users, "role "+aws.ToString(role.RoleName))
		}
		for _, user := range page.PolicyUsers { // IAM does not delete an attached policy
			users = append(users, "user "+aws.ToString(user.UserName))
		}
		for _, group := range page.PolicyGroups {
			users = append(users, "group "+aws.ToString(group.GroupName))
		}
	}
	return users, nil
}

// deleteLayers deletes the layer versions that upgrades retained.
func (a *Account) deleteLayers(ctx context.Context) error {
	name := aws.String(installation.Name)
	var all []types.LayerVersionsListItem
	for pages := lambda.NewListLayerVersionsPaginator(a.functions, &lambda.ListLayerVersionsInput{LayerName: name}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if awserr.HasCode(err, "ResourceNotFoundException") {
			break
		}
		if err != nil {
			return err
		}
		all = append(all, page.LayerVersions...)
	}
	for _, v := range all {
		if !strings.HasPrefix(aws.ToString(v.Description), "solotick ") {
			continue // the user's own layer with the same name
		}
		if _, err := a.functions.DeleteLayerVersion(ctx, &lambda.DeleteLayerVersionInput{LayerName: name, VersionNumber: &v.Version}); err != nil {
			return err
		}
	}
	return nil
}
