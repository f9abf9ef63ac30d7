//go:build e2e_verify

package e2e

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// The rehearsals run in an account that also has solotick-dev. They must leave that
// account as they found it.
func TestVerifyAWS(t *testing.T) {
	s := newSandbox(t)
	before := s.inventory(t)

	// This case runs alone, because the conformance suite's one-second leases can expire under load.
	t.Run("success", func(t *testing.T) { rehearseSuccess(&rehearsal{T: t, sandbox: s}) })

	t.Run("failures", func(t *testing.T) {
		for name, rehearse := range map[string]func(*rehearsal){
			"guards":                   rehearseGuards,
			"ignored condition":        rehearseIgnoredCondition,
			"denied cleanup":           rehearseDeniedCleanup,
			"timeout":                  rehearseTimeout,
			"failed deployment":        rehearseFailedDeployment,
			"missing job permission":   rehearseMissingJobPermission,
			"untried check":            rehearseUntriedCheck,
			"Ctrl-C during deployment": rehearseInterruptedDeployment,
			"Ctrl-C during check":      rehearseInterruptedCheck,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				rehearse(&rehearsal{T: t, sandbox: s})
			})
		}
	})

	if after := s.inventory(t); !slices.Equal(after, before) {
		t.Errorf("the account had:\n%s\n\nand now has:\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
	}
}

func rehearseSuccess(r *rehearsal) {
	var strangerDenied atomic.Bool
	stranger := r.sandbox.newAdministrator(r.T, "stranger")
	r.intercept = func(request *request) {
		role := request.form.Get("RoleArn")
		if request.operation == "AssumeRole" && strings.Contains(role, "CheckRole") {
			_, err := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(stranger), role).Retrieve(r.Context())
			strangerDenied.Store(awserr.HasCode(err, "AccessDenied"))
		}
	}

	output, err := r.run("ARGS=")
	if err != nil {
		r.Error(err)
	}
	r.wantReport(output, "\nPASSED (rehearsal", "may remain:", "check --canary")
	if !regexp.MustCompile(`held +two-tables`).MatchString(output) {
		r.Error("two-tables did not pass")
	}
	if !strangerDenied.Load() {
		r.Error("another administrator can assume the check role")
	}
}

func rehearseGuards(r *rehearsal) {
	r.intercept = func(request *request) {
		if request.operation != "GetCallerIdentity" && request.operation != "GetParameter" {
			r.Errorf("a rejected run sent %s", request.operation)
		}
	}

	for want, variables := range map[string][]string{
		"ACCOUNT is 123456789012": {"ACCOUNT=123456789012"},
		":root cannot assume":     {"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN="},
		"not bootstrapped":        {"AWS_REGION=eu-west-3"},
		"no Region":               {"AWS_REGION=", "AWS_DEFAULT_REGION="},
		"separate endpoint":       {"AWS_ENDPOINT_URL_S3=" + *r.sandbox.root.BaseEndpoint},
		"-account is required":    {"ARGS=-account="},
		"invalid -test.timeout":   {"ARGS=-test.timeout=10m"},
		"invalid -load":           {"ARGS=-load=1h"},
	} {
		output, err := r.run(variables...)
		if err == nil || !strings.Contains(output, want) {
			r.Errorf("%s: got %v, want a failure with %q", variables, err, want)
		}
	}
}

func rehearseIgnoredCondition(r *rehearsal) {
	condition := regexp.MustCompile(`"ConditionExpression":"([^"]+)"`)
	db := dynamotest.New()
	r.intercept = func(request *request) {
		if request.isDynamoDB {
			request.handler = db
		}
		if request.operation == "TransactWriteItems" {
			request.body = condition.ReplaceAll(request.body, []byte(`"ConditionExpression":"$1 OR attribute_not_exists(absent)"`))
		}
	}
	r.wantFailure("failed: lock:_held_check", "failed: stale write", "deploy: not tried")
}

func rehearseTimeout(r *rehearsal) {
	output, err := r.run("ARGS=-timeout=2s")
	if err == nil {
		r.Error("the run succeeded")
	}
	r.wantReport(output, "conformance: timed out", "fencing: not tried")
}

func rehearseDeniedCleanup(r *rehearsal) {
	db := dynamotest.New()
	db.Inject(dynamotest.Fault{Operation: "DeleteTable", Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})
	r.intercept = func(request *request) {
		if request.isDynamoDB {
			request.handler = db
		}
		if request.operation == "CreateTable" {
			r.pressCtrlC()
		}
	}

	output, _ := r.run()
	_, cleanup, _ := strings.Cut(output, "== cleanup")
	for _, want := range []string{"cleanup: failed", "NOT DELETED: table solotick-conformance-", "aws dynamodb delete-table"} {
		if !strings.Contains(cleanup, want) {
			r.Errorf("the output lacks %q", want)
		}
	}
}

func rehearseFailedDeployment(r *rehearsal) {
	r.editTemplate(`"Type": "String"`, `"Type": "SecureString"`) // CloudFormation cannot create such a parameter
	r.wantFailure("deploy: failed", "failed: AWS::SSM::Parameter", "ticks: not tried", "check: not tried")
}

func rehearseMissingJobPermission(r *rehearsal) {
	r.editTemplate(`"Action": "dynamodb:UpdateItem",\s+"Effect"`, `"Action": "dynamodb:GetItem", "Effect"`)
	r.wantFailure("deploy: passed", "ticks: failed", "failed: order-sweeper")
}

func rehearseUntriedCheck(r *rehearsal) {
	r.editTemplate("dynamodb:CreateTable", "dynamodb:GetItem")
	r.wantFailure("ticks: passed", "check: incomplete", "not tried: two-tables (required)")
}

// Cleanup must also retry a deletion that CloudFormation rejects.
func rehearseInterruptedDeployment(r *rehearsal) {
	var deletions atomic.Int32
	r.intercept = func(request *request) {
		switch request.operation {
		case "ExecuteChangeSet":
			r.pressCtrlC()
		case "DeleteStack":
			if deletions.Add(1) == 1 {
				request.handler = http.NotFoundHandler()
			}
		}
	}
	r.wantFailure("deploy: interrupted", "ticks: not tried")
}

func rehearseInterruptedCheck(r *rehearsal) {
	r.intercept = func(request *request) {
		if request.operation == "CreateTable" && bytes.Contains(request.body, []byte(permission.Prefix)) {
			r.pressCtrlC()
		}
	}
	r.wantFailure("ticks: passed", "check: interrupted")
}
