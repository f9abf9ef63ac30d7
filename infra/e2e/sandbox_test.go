//go:build e2e_verify

package e2e

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

const sandboxAccount = "000000000000"

// sandbox is a bootstrapped account in the emulator, with the stack solotick-dev.
type sandbox struct {
	root, caller aws.Config
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSandbox(t *testing.T) *sandbox {
	t.Helper()
	cfg, err := emulator()
	must(t, err)

	architecture := strings.Replace(runtime.GOARCH, "amd64", "x86_64", 1)
	for _, args := range [][]string{
		{"bootstrap", "aws://" + sandboxAccount + "/" + cfg.Region, "--app", ""},
		{"deploy", "--app", "dist/infra", "--build", "exit 0", "--output", t.TempDir(), "--require-approval", "never", "-c", "architecture=" + architecture},
	} {
		cmd := exec.CommandContext(t.Context(), "node_modules/.bin/cdk", args...)
		cmd.Dir = root
		cmd.Env = append(os.Environ(), "CDK_DISABLE_CLI_TELEMETRY=true")
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("cdk %s: %v\n%s", args[0], err, output)
		}
	}

	s := &sandbox{root: cfg}
	s.caller = s.newAdministrator(t, "caller")
	return s
}

// newAdministrator returns a session of a new role. Like an SSO role, the role has a path.
func (s *sandbox) newAdministrator(t *testing.T, name string) aws.Config {
	t.Helper()
	client := iam.NewFromConfig(s.root)
	role, err := client.CreateRole(t.Context(), &iam.CreateRoleInput{
		RoleName:                 &name,
		Path:                     new("/people/"),
		AssumeRolePolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]}`),
	})
	must(t, err)
	_, err = client.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{
		RoleName:       &name,
		PolicyName:     &name,
		PolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`),
	})
	must(t, err)

	cfg := s.root.Copy()
	cfg.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(s.root), *role.Role.Arn, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = name + "@example.com"
		o.Duration = time.Hour
	})
	return cfg
}

// inventory describes the account's stacks, tables, schedules and functions.
func (s *sandbox) inventory(t *testing.T) (all []string) {
	t.Helper()
	stacks, err := cloudformation.NewFromConfig(s.root).DescribeStacks(t.Context(), nil)
	must(t, err)
	for _, stack := range stacks.Stacks {
		all = append(all, fmt.Sprintf("stack %s %s %v", *stack.StackId, stack.StackStatus, stack.LastUpdatedTime))
	}

	dev, err := find(t.Context(), s.root)
	must(t, err)
	all = append(all, fmt.Sprintf("manifest %+v", dev.manifest))

	tables, err := dev.db.ListTables(t.Context(), nil)
	must(t, err)
	for _, table := range tables.TableNames {
		all = append(all, "table "+table)
	}

	schedules, err := dev.schedules.ListSchedules(t.Context(), nil)
	must(t, err)
	for _, schedule := range schedules.Schedules {
		all = append(all, fmt.Sprintf("schedule %s %v", *schedule.Name, schedule.LastModificationDate))
	}

	list, err := dev.functions.ListFunctions(t.Context(), nil)
	must(t, err)
	for _, function := range list.Functions {
		all = append(all, fmt.Sprintf("function %s %s", *function.FunctionName, *function.LastModified))
	}

	slices.Sort(all)
	return all
}

// rehearsal runs `make verify-aws` through a proxy that can inject faults.
type rehearsal struct {
	*testing.T
	sandbox      *sandbox
	intercept    func(*request) // called before a request is forwarded
	processGroup atomic.Int64
}

// request is an intercepted AWS request.
type request struct {
	isDynamoDB bool
	operation  string
	form       url.Values   // only for STS and CloudFormation
	body       []byte       // a change invalidates the signature, which the emulator checks
	handler    http.Handler // the emulator, unless it is replaced
}

func (r *rehearsal) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	body, err := io.ReadAll(in.Body)
	if err != nil {
		return // the client was interrupted
	}

	endpoint, _ := url.Parse(*r.sandbox.root.BaseEndpoint)
	service, operation, _ := strings.Cut(in.Header.Get("X-Amz-Target"), ".")
	intercepted := &request{
		isDynamoDB: strings.HasPrefix(service, "DynamoDB"),
		operation:  operation,
		body:       body,
		handler:    httputil.NewSingleHostReverseProxy(endpoint),
	}
	if strings.HasPrefix(in.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		intercepted.form, _ = url.ParseQuery(string(body))
		intercepted.operation = intercepted.form.Get("Action")
	}
	if r.intercept != nil {
		r.intercept(intercepted)
	}

	out := in.WithContext(r.Context()) //nolint:contextcheck // as on AWS, a request takes effect even if its client has gone
	out.Body = io.NopCloser(bytes.NewReader(intercepted.body))
	out.ContentLength = int64(len(intercepted.body))
	intercepted.handler.ServeHTTP(w, out)
}

// run runs the command with a short load. The make variables override the defaults and the environment.
func (r *rehearsal) run(variables ...string) (string, error) {
	proxy := httptest.NewServer(r)
	defer proxy.Close()
	session, err := r.sandbox.caller.Credentials.Retrieve(r.Context())
	must(r.T, err)

	args := []string{"verify-aws", "--old-file=verify-build", "ACCOUNT=" + sandboxAccount, "ARCH=" + runtime.GOARCH, "ARGS=-load=3s"}
	cmd := exec.CommandContext(r.Context(), "make", append(args, variables...)...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(),
		"MAKEFLAGS=",
		"MAKELEVEL=",
		"AWS_ENDPOINT_URL="+proxy.URL,
		"AWS_ACCESS_KEY_ID="+session.AccessKeyID,
		"AWS_SECRET_ACCESS_KEY="+session.SecretAccessKey,
		"AWS_SESSION_TOKEN="+session.SessionToken,
	)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	// With a file instead of a pipe, the report is missing if make returns before the cleanup ends.
	file, err := os.Create(filepath.Join(r.TempDir(), "output"))
	must(r.T, err)
	defer file.Close()
	cmd.Stdout = file
	cmd.Stderr = file

	must(r.T, cmd.Start())
	r.processGroup.Store(int64(cmd.Process.Pid))
	failure := cmd.Wait()

	output, err := os.ReadFile(file.Name())
	must(r.T, err)
	r.Cleanup(func() {
		if r.Failed() {
			r.Logf("%s", output)
		}
	})
	return string(output), failure
}

// pressCtrlC interrupts make and its children, as a terminal does.
func (r *rehearsal) pressCtrlC() {
	if err := syscall.Kill(-int(r.processGroup.Load()), syscall.SIGINT); err != nil {
		r.Error(err)
	}
}

// editTemplate replaces a regular expression in the template that the CDK uploads.
func (r *rehearsal) editTemplate(pattern, replacement string) {
	r.intercept = func(request *request) {
		if request.operation != "CreateChangeSet" {
			return
		}

		stack := request.form.Get("StackName")
		template, err := os.ReadFile(filepath.Join(root, "build", stack, stack+".template.json"))
		if err != nil {
			r.Error(err)
			return
		}

		bucket := "cdk-hnb659fds-assets-" + sandboxAccount + "-" + r.sandbox.root.Region
		_, err = s3.NewFromConfig(r.sandbox.root).PutObject(r.Context(), &s3.PutObjectInput{
			Bucket: &bucket,
			Key:    new(filepath.Base(request.form.Get("TemplateURL"))),
			Body:   bytes.NewReader(regexp.MustCompile(pattern).ReplaceAll(template, []byte(replacement))),
		})
		if err != nil {
			r.Error(err)
		}
	}
}

func (r *rehearsal) wantFailure(lines ...string) {
	r.Helper()
	output, err := r.run()
	if err == nil {
		r.Error("the run succeeded")
	}
	r.wantReport(output, append(lines, "NOT PASSED (rehearsal")...)
}

// wantReport requires a report with the given text, a successful cleanup and nothing private.
func (r *rehearsal) wantReport(output string, lines ...string) {
	r.Helper()
	_, report, _ := strings.Cut(output, "== Report")
	r.Log(report)

	for _, line := range append(lines, "cleanup: passed") {
		if !strings.Contains(report, line) {
			r.Errorf("the report lacks %q", line)
		}
	}
	for _, private := range []string{sandboxAccount, "arn:", "@example.com", "127.0.0.1"} {
		if strings.Contains(report, private) {
			r.Errorf("the report contains %q", private)
		}
	}
}
