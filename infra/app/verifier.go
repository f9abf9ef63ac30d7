package app

import (
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
)

// Verifier identifies the caller of `make verify-aws`.
type Verifier struct {
	Account, Region string
	UserID          string // from sts:GetCallerIdentity
}

// environment keeps the CDK CLI, which resolves profiles differently from the Go SDK, from
// deploying to another account or Region.
func (v *Verifier) environment() *awscdk.Environment {
	if v == nil {
		return nil
	}
	return &awscdk.Environment{Account: &v.Account, Region: &v.Region}
}

// addCheckRole adds a role that only the verifier's IAM user or role can assume.
func (s *stack) addCheckRole() error {
	v := s.props.Verifier
	if v == nil {
		return nil
	}

	// Match the unique ID, because a session's ARN omits the path that an SSO role's ARN has.
	// Ignore the session name, which can change when the credentials are refreshed.
	id := v.UserID
	if roleID, _, isSession := strings.Cut(id, ":"); isSession {
		id = roleID + ":*"
	}
	caller := awsiam.NewAccountRootPrincipal().WithConditions(&map[string]any{"StringLike": map[string]any{"aws:userid": id}})

	role, err := cdk.NewCheckRole(s.scope, "CheckRole", &cdk.CheckRoleProps{Locks: s.locks, Jobs: s.jobs, AssumedBy: caller})
	if err != nil {
		return err
	}
	awscdk.NewCfnOutput(s.scope, jsii.String("CheckRoleArn"), &awscdk.CfnOutputProps{Value: role.RoleArn()})
	return nil
}
