package app

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3assets"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Languages configures the Python and Node.js samples.
type Languages struct {
	Wrapper string // directory with the wrapper executable; built by the construct if empty
	Sources string // directory with <name>/ for every job
	// MailFrom and MailTo are email addresses. MailFrom must be verified in SES. If they are
	// empty, the mail-digest schedule is disabled.
	MailFrom, MailTo string
}

// deployLanguages adds the Python and Node.js samples, which use the wrapper.
func (s *stack) deployLanguages() error {
	l := s.props.Languages
	if l == nil {
		return nil
	}

	exports := awss3.NewBucket(s.scope, jsii.String("Exports"), &awss3.BucketProps{
		EnforceSSL: jsii.Bool(true), BlockPublicAccess: awss3.BlockPublicAccess_BLOCK_ALL(), RemovalPolicy: s.removal(),
	})

	digest, err := s.deployFunction(functions.MailDigest, awslambda.Runtime_PYTHON_3_13(), "digest.handler", map[string]*string{
		"SOLOTICK_DIGEST_FROM": &l.MailFrom, "SOLOTICK_DIGEST_TO": &l.MailTo,
	}, l.MailFrom == "" || l.MailTo == "")
	if err != nil {
		return err
	}
	digest.AddToRolePolicy(allow(*s.scope.FormatArn(&awscdk.ArnComponents{Service: jsii.String("ses"), Resource: jsii.String("identity"), ResourceName: jsii.String("*")}), "ses:SendEmail"))

	export, err := s.deployFunction(functions.OrdersExport, awslambda.Runtime_NODEJS_24_X(), "export.handler", map[string]*string{
		"SOLOTICK_EXPORT_BUCKET": exports.BucketName(),
	}, false)
	if err != nil {
		return err
	}
	export.AddToRolePolicy(allow(*exports.ArnForObjects(jsii.String("orders/*")), "s3:PutObject"))
	return nil
}

// deployFunction creates a function that can read the orders table, and deploys it as a job.
func (s *stack) deployFunction(spec job.Spec, runtime awslambda.Runtime, handler string, environment map[string]*string, disabled bool) (awslambda.Function, error) {
	code := filepath.Join(*awscdk.Stage_Of(s.scope).Outdir(), "sources", spec.Name)
	if err := copyReadable(code, filepath.Join(s.props.Languages.Sources, spec.Name)); err != nil {
		return nil, fmt.Errorf("copy the code of %s from %s: %w", spec.Name, s.props.Languages.Sources, err)
	}

	environment["SOLOTICK_ORDERS_TABLE"] = s.orders.TableName()
	logs := awslogs.NewLogGroup(s.scope, jsii.String(spec.Name+"-logs"), &awslogs.LogGroupProps{Retention: awslogs.RetentionDays_ONE_MONTH, RemovalPolicy: s.removal()})
	f := awslambda.NewFunction(s.scope, jsii.String(spec.Name+"-function"), &awslambda.FunctionProps{
		Runtime: runtime, Handler: &handler, Architecture: s.hosting.Architecture, LogGroup: logs, LoggingFormat: awslambda.LoggingFormat_JSON,
		Code: awslambda.Code_FromAsset(&code, &awss3assets.AssetOptions{
			Exclude: jsii.Strings("test_*", "*.test.mjs", "*.json", "__pycache__"),
		}),
		Timeout: awscdk.Duration_Seconds(jsii.Number(job.DefaultTimeout.Seconds())), MemorySize: jsii.Number(256), Environment: &environment,
	})
	f.AddToRolePolicy(allow(*s.orders.TableArn()+"/index/"+orders.IndexByDay, "dynamodb:Query"))

	j, err := cdk.NewSingletonJob(s.scope, spec.Name, &cdk.SingletonJobProps{
		Spec: spec, Locks: s.locks, Bus: s.bus, Function: f, FunctionLogs: logs, Wrapper: &cdk.Wrapper{Code: s.props.Languages.Wrapper}, Disabled: disabled, Hosting: s.hosting,
		Environment: s.environment(nil),
	})
	if err != nil {
		return nil, err
	}
	s.jobs = append(s.jobs, j)
	return f, nil
}

// copyReadable replaces a directory with a copy that all users can read. Lambda reads the code as
// another user, and a clone's modes depend on the umask.
func copyReadable(to, from string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}

	return filepath.WalkDir(to, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chmod(path, 0o755)
	})
}
