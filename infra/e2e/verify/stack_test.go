//go:build verify

package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/internal/ops/check"
)

// propagationTimeout limits the wait for a new role or parameter. AWS documents no upper bound.
const propagationTimeout = 3 * time.Minute

func (v *verification) deploy(ctx context.Context) error {
	output := filepath.Join("build", v.name)
	defer os.RemoveAll(output)

	// The Makefile has built the app and the functions, so --build replaces cdk.json's command.
	cmd := exec.CommandContext(ctx, "node_modules/.bin/cdk", "deploy", v.name,
		"--app", "dist/infra", "--build", "exit 0", "--output", output,
		"--require-approval", "never", "--progress", "events", "--no-lookups",
		"-c", "stage=dev",
		"-c", "alertEmail=",
		"-c", "languages=false",
		"-c", "cacheSource=",
		"-c", "cacheTarget=",
		"-c", "architecture="+strings.Replace(*arch, "amd64", "x86_64", 1),
		"-c", "verifyStack="+v.name,
		"-c", "verifyAccount="+*account,
		"-c", "verifyRegion="+v.cfg.Region,
		"-c", "verifyUser="+v.userID,
	)
	cmd.Env = append(os.Environ(), "AWS_REGION="+v.cfg.Region)
	if v.isRehearsal() { // the endpoint may come from a profile
		cmd.Env = append(cmd.Env, "AWS_ENDPOINT_URL="+*v.cfg.BaseEndpoint)
	} else {
		cmd.Env = append(cmd.Env, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true")
	}
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr

	v.mayHaveStack = true
	if err := cmd.Run(); err != nil {
		v.noteFailedResource(ctx)
		return fmt.Errorf("cdk deploy: %w", err)
	}
	return v.awaitManifest(ctx, v.cfg)
}

// noteFailedResource reports the first resource that failed, if the stack's events are readable.
func (v *verification) noteFailedResource(ctx context.Context) {
	var first string
	in := &cloudformation.DescribeStackEventsInput{StackName: &v.name}
	for pages := cloudformation.NewDescribeStackEventsPaginator(v.stacks, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return
		}
		for _, event := range page.StackEvents { // newest first
			if event.ResourceStatus == stacktypes.ResourceStatusCreateFailed {
				first = aws.ToString(event.ResourceType) + " " + aws.ToString(event.LogicalResourceId)
			}
		}
	}

	if first != "" {
		v.notef("failed: %s", first)
	}
}

// awaitManifest waits until the given credentials can read the whole manifest.
func (v *verification) awaitManifest(ctx context.Context, cfg aws.Config) error {
	return poll(ctx, propagationTimeout, func(ctx context.Context) (bool, error) {
		var parameters []manifest.Parameter
		in := &ssm.GetParametersByPathInput{Path: new(manifest.Path(v.name))}
		for pages := ssm.NewGetParametersByPathPaginator(ssm.NewFromConfig(cfg), in); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				return false, err
			}
			for _, p := range page.Parameters {
				parameters = append(parameters, manifest.Parameter{Name: *p.Name, Value: *p.Value})
			}
		}

		m, err := manifest.Read(parameters)
		if err != nil {
			return false, err
		}
		if want := len(functions.Jobs()); len(m.Jobs) != want {
			return false, fmt.Errorf("the manifest has %d jobs, want %d", len(m.Jobs), want)
		}

		m.Jobs = slices.DeleteFunc(m.Jobs, func(j manifest.Job) bool { return j.Disabled })
		v.manifest = m
		return true, nil
	})
}

func (v *verification) describeStack(ctx context.Context) (stacktypes.Stack, error) {
	out, err := v.stacks.DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &v.name})
	if err != nil {
		return stacktypes.Stack{}, err
	}
	return out.Stacks[0], nil
}

// assumeCheckRole waits until the role and its policy have propagated. The SDK renews its sessions
// of 15 minutes, which stay below the one-hour limit for a caller that is itself a role.
func (v *verification) assumeCheckRole(ctx context.Context) (aws.Config, error) {
	stack, err := v.describeStack(ctx)
	if err != nil {
		return aws.Config{}, err
	}

	for _, output := range stack.Outputs {
		if *output.OutputKey == "CheckRoleArn" {
			cfg := v.cfg.Copy()
			role := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(v.cfg), *output.OutputValue)
			cfg.Credentials = aws.NewCredentialsCache(role, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute })
			return cfg, v.awaitManifest(ctx, cfg)
		}
	}
	return aws.Config{}, errors.New("the stack has no output CheckRoleArn")
}

// check runs the checks of `solotick check` for the enabled jobs.
func (v *verification) check(ctx context.Context) error {
	cfg, err := v.assumeCheckRole(ctx)
	if err != nil {
		return fmt.Errorf("use the check role: %w", err)
	}
	stack, err := check.ReadStack(ctx, v.name, v.manifest, cfg.Region, check.Clients(cfg, dynamodb.NewFromConfig(cfg)))
	if err != nil {
		return err
	}

	v.tables = append(v.tables, permission.Scratch(v.name))
	var report check.Report
	warnings, err := stack.Run(ctx, check.All(), func(f check.Finding) {
		report.Add(f)
		fmt.Printf("%-9s %-12s %-14s %s\n", f.Result, f.Check, f.Job, f.Text())
	})
	if len(warnings) > 0 {
		fmt.Println(strings.Join(warnings, "\n"))
		v.notef("%d temporary resources were left for the cleanup, or to delete themselves", len(warnings))
	}
	if err != nil {
		return err
	}
	return v.evaluate(report)
}

func (v *verification) evaluate(report check.Report) error {
	optional := map[string]string{"versions": "needs a release", "thaw": "needs a reused process"}

	var err error
	v.notef("%d passed, %d failed, %d not tried", report.Held, report.Broken, report.NotTried)
	for _, f := range report.Findings {
		name := strings.TrimSpace(f.Check + " " + f.Job)
		switch {
		case f.Result == check.Held:
		case f.Result == check.Broken:
			v.notef("failed: %s", name)
		case optional[f.Check] != "":
			v.notef("not tried: %s (optional; %s)", name, optional[f.Check])
		default:
			v.notef("not tried: %s (required)", name)
			err = errIncomplete
		}
	}

	if report.Broken > 0 {
		return errors.New("a check failed")
	}
	return err
}
