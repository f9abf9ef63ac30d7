//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/internal/ops/check"
)

// checker runs `solotick check` with only the permissions that --policy prints.
type checker struct {
	*testing.T
	env []string
}

func newChecker(t *testing.T) *checker {
	t.Helper()
	cfg, err := emulator()
	if err != nil {
		t.Fatal(err)
	}
	policy, code := solotick(t, "check --policy --split")
	var policies []json.RawMessage
	if code != 0 || json.Unmarshal([]byte(policy), &policies) != nil {
		t.Fatal(policy)
	}
	client, name := iam.NewFromConfig(cfg), "checker"+time.Now().Format("150405.000")
	role, err := client.CreateRole(t.Context(), &iam.CreateRoleInput{
		RoleName: &name, AssumeRolePolicyDocument: aws.String(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]}`),
	})
	for i := 0; i < len(policies) && err == nil; i++ {
		_, err = client.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: &name, PolicyName: aws.String("check" + strconv.Itoa(i)), PolicyDocument: aws.String(string(policies[i]))})
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := sts.NewFromConfig(cfg).AssumeRole(t.Context(), &sts.AssumeRoleInput{RoleArn: role.Role.Arn, RoleSessionName: aws.String("pipeline")})
	if err != nil {
		t.Fatal(err)
	}
	c := out.Credentials
	return &checker{t, append(os.Environ(), "SOLOTICK_STACK="+stackName,
		"AWS_ACCESS_KEY_ID="+*c.AccessKeyId, "AWS_SECRET_ACCESS_KEY="+*c.SecretAccessKey, "AWS_SESSION_TOKEN="+*c.SessionToken)}
}

func (c *checker) command() *exec.Cmd {
	cmd := exec.CommandContext(c.Context(), root+"/dist/solotick", "check", "--json")
	cmd.Env = c.env
	return cmd
}

// check returns the report and the exit code.
func (c *checker) check() (r check.Report, code int) {
	c.Helper()
	cmd := c.command()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		c.Fatal(err)
	}
	if err := json.Unmarshal(out, &r); err != nil {
		c.Fatalf("%v: %s%s", err, out, stderr.Bytes())
	}
	if strings.Contains(string(out), account) {
		c.Errorf("the report names the account: %s", out)
	}
	for _, f := range r.Findings {
		c.Logf("%-9s %-12s %-14s %s", f.Result, f.Check, f.Job, f.Text())
	}
	return r, cmd.ProcessState.ExitCode()
}

// killWhen starts a check, and kills it as soon as a condition holds. It forwards the check's requests one at a time,
// so that the check cannot delete a resource between the condition and the kill.
func (c *checker) killWhen(condition func() bool) {
	c.Helper()
	endpoint, err := url.Parse(os.Getenv("AWS_ENDPOINT_URL"))
	if err != nil {
		c.Fatal(err)
	}

	turn := make(chan struct{})
	forwarded := make(chan struct{})
	exited := make(chan struct{})
	proxy := httputil.NewSingleHostReverseProxy(endpoint)
	gate := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-turn:
			defer func() { forwarded <- struct{}{} }()
			proxy.ServeHTTP(w, r)
		case <-exited:
		}
	}))
	defer gate.Close()

	cmd := c.command()
	cmd.Env = append(cmd.Environ(), "AWS_ENDPOINT_URL="+gate.URL, "DYNAMODB_ENDPOINT="+gate.URL)
	if err := cmd.Start(); err != nil {
		c.Fatal(err)
	}
	go func() {
		_ = cmd.Wait() // a killed process always returns an error
		close(exited)
	}()
	defer func() {
		_ = cmd.Process.Kill() // it fails only if the check has exited
		<-exited
	}()

	for !condition() {
		select {
		case turn <- struct{}{}:
			<-forwarded
		case <-exited:
			c.Fatal("the check exited before the condition held")
		}
	}
}

// items returns the jobs' items in the lock table, by partition key. It also lists any temporary
// resources that `solotick check` failed to delete.
func (d *deployment) items(t *testing.T) (byKey map[string]any, left []string) {
	t.Helper()
	out, err := d.db.Scan(t.Context(), &dynamodb.ScanInput{TableName: &d.manifest.Table.Name})
	if err != nil {
		t.Fatal(err)
	}
	byKey = map[string]any{}
	for _, item := range out.Items {
		key := item[d.manifest.Table.PartitionKey].(*types.AttributeValueMemberS).Value
		if strings.Contains(key, permission.Prefix[:len(permission.Prefix)-1]) {
			left = append(left, key)
		} else {
			byKey[key] = item
		}
	}
	tables, err := d.db.ListTables(t.Context(), &dynamodb.ListTablesInput{})
	if err != nil {
		t.Fatal(err)
	}
	schedules, err := d.schedules.ListSchedules(t.Context(), &scheduler.ListSchedulesInput{NamePrefix: aws.String(permission.Prefix)})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range tables.TableNames {
		if strings.HasPrefix(name, permission.Prefix) {
			left = append(left, name)
		}
	}
	for _, s := range schedules.Schedules {
		if strings.HasPrefix(*s.Name, permission.Prefix) {
			left = append(left, *s.Name)
		}
	}
	return byKey, left
}

// completeTicks runs one tick of each job to completion, because `solotick check` invokes only
// functions that have already completed a tick.
func (d *deployment) completeTicks(t *testing.T) {
	t.Helper()
	documents.serve(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("a document")) })
	tick := newTick()
	for _, j := range d.manifest.Jobs {
		if _, failure := d.invoke(t, j.Function, delivery(tick)); failure != "" {
			t.Fatal(failure)
		}
	}
}

// `solotick check` must pass. It may skip only the checks that cannot run on the emulator (see the
// package comment) and the version check.
func TestCheckPassesOnDeployedStack(t *testing.T) {
	d := deployed
	d.completeTicks(t)
	nightly := "LOCK#" + functions.NightlyReport.Name // this job is not due during the test
	before, _ := d.items(t)
	report, code := newChecker(t).check()
	if code != 0 || report.Broken > 0 || report.Held == 0 {
		t.Errorf("exit code %d, %d broken", code, report.Broken)
	}
	unsupported := map[string]bool{"versions": true /* a source build has no version */, "thaw": true}
	for _, f := range report.Findings {
		if want := map[bool]string{false: check.Held, true: check.NotTried}[unsupported[f.Check]]; f.Result != want {
			t.Errorf("%s of %q is %s, want %s: %s", f.Check, f.Job, f.Result, want, f.Text())
		}
		if f.Check == "alarms" && !strings.Contains(f.Text(), "sns:GetTopicAttributes") {
			t.Errorf("alarms does not name the optional permissions, which the policy must omit: %s", f.Text())
		}
	}
	after, left := d.items(t)
	if len(left) > 0 {
		t.Errorf("the check has left %v", left)
	}
	if before[nightly] == nil || !reflect.DeepEqual(before[nightly], after[nightly]) {
		t.Errorf("the lock of the job went from %v to %v", before[nightly], after[nightly])
	}
}

// The command succeeds only if the observer's own role can publish to the topic and the bus.
func TestObserverSendsTestAlert(t *testing.T) {
	if out, code := solotick(t, "check --test-alert "+functions.OrderSweeper.Name); code != 0 {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestCheckDetectsInjectedFaults(t *testing.T) {
	d := deployed
	d.completeTicks(t)
	c := newChecker(t)
	report, sweeper, refresh := functions.NightlyReport.Name, functions.OrderSweeper.Name, functions.CacheRefresh.Name

	table := d.manifest.Table
	expire := func(on bool) {
		t.Helper()
		_, err := d.db.UpdateTimeToLive(t.Context(), &dynamodb.UpdateTimeToLiveInput{
			TableName: &table.Name, TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: &table.TTLAttribute, Enabled: &on},
		})
		if err != nil {
			t.Error(err)
		}
	}
	expire(false)
	defer expire(true)
	defer d.editPolicy(t, report, `"dynamodb:ConditionCheckItem"`, `"dynamodb:Query"`)()
	defer d.editPolicy(t, sweeper, `"LOCK#`+sweeper+`"`, `"LOCK#`+sweeper+`","LOCK#`+refresh+`"`)()
	defer d.disable(t, report)()

	found, code := c.check()
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	type line struct{ check, job string }
	want := map[line]string{
		{"table", ""}: "time-to-live", {"lock-role", report}: "dynamodb:ConditionCheckItem", {"least-role", sweeper}: "the lock of another job",
		{"schedule", report}: "DISABLED",
	}
	for _, f := range found.Findings {
		word, injected := want[line{f.Check, f.Job}]
		if (f.Result == check.Broken) != injected || !strings.Contains(f.Text(), word) {
			t.Errorf("%s %s %s: %s", f.Result, f.Check, f.Job, f.Text())
		}
		delete(want, line{f.Check, f.Job})
	}
	if len(want) > 0 {
		t.Errorf("not found: %v", want)
	}
}

// editPolicy replaces a substring in the policy of a job's role and returns an undo function.
func (d *deployment) editPolicy(t *testing.T, job, old, text string) func() {
	t.Helper()
	cfg, err := emulator()
	if err != nil {
		t.Fatal(err)
	}
	client := iam.NewFromConfig(cfg)
	role := *d.configuration(t, job).Role
	role = role[strings.LastIndex(role, "/")+1:]
	all, err := client.ListRolePolicies(t.Context(), &iam.ListRolePoliciesInput{RoleName: &role})
	if err != nil || len(all.PolicyNames) != 1 {
		t.Fatalf("the role %s has the policies %+v, %v: want one", role, all, err)
	}
	policy, err := client.GetRolePolicy(t.Context(), &iam.GetRolePolicyInput{RoleName: &role, PolicyName: &all.PolicyNames[0]})
	if err != nil {
		t.Fatal(err)
	}
	original, err := url.QueryUnescape(*policy.PolicyDocument)
	original = strings.NewReplacer(`": `, `":`, `", `, `",`).Replace(original)
	if err != nil || !strings.Contains(original, old) {
		t.Fatalf("%s is not in %s", old, original)
	}
	put := func(document string) {
		if _, err := client.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: &role, PolicyName: &all.PolicyNames[0], PolicyDocument: &document}); err != nil {
			t.Error(err)
		}
	}
	put(strings.Replace(original, old, text, 1))
	return func() { put(original) }
}

// disable disables a job's schedule and returns an undo function.
func (d *deployment) disable(t *testing.T, job string) func() {
	t.Helper()
	name := d.job(t, job).Schedule
	s, err := d.schedules.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: &name})
	if err != nil {
		t.Fatal(err)
	}
	set := func(state schedulertypes.ScheduleState) {
		_, err := d.schedules.UpdateSchedule(t.Context(), &scheduler.UpdateScheduleInput{
			Name: &name, ScheduleExpression: s.ScheduleExpression, ScheduleExpressionTimezone: s.ScheduleExpressionTimezone,
			State: state, Target: s.Target, FlexibleTimeWindow: s.FlexibleTimeWindow,
		})
		if err != nil {
			t.Error(err)
		}
	}
	set(schedulertypes.ScheduleStateDisabled)
	return func() { set(schedulertypes.ScheduleStateEnabled) }
}

func TestCheckCleansUpAfterKilledRun(t *testing.T) {
	d := deployed
	d.completeTicks(t)
	c := newChecker(t)
	c.killWhen(func() bool {
		_, left := d.items(t)
		return len(left) >= 3
	})

	_, left := d.items(t)
	t.Logf("a check that was killed left %v", left)
	if report, code := c.check(); code != 0 || len(left) < 3 {
		t.Errorf("exit code %d, %d broken", code, report.Broken)
	}
	if _, left := d.items(t); len(left) > 0 {
		t.Errorf("the second check did not delete %v", left)
	}
}
