//go:build adoption

package adoption

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/sns"
)

// TestSecuritySettings adds, changes and removes a key and a topic while a job is deployed.
func TestSecuritySettings(t *testing.T) {
	const function = "digest-sam"
	a := newAccount(t)
	keys := a.deployStack("security", read(t, "testdata/security.yaml"), nil)
	first := a.install("--kms-key", keys["First"])
	own := &alertLog{queue: a.subscribe(first.Topic, "own")}
	a.deploy("sam", true)
	a.wantTableKey(function, keys["First"])

	a.wantRejected(1, "KMS key failed its test", "--kms-key", keys["Closed"])
	a.wantRejected(1, "cloudwatch.amazonaws.com", "--topic", a.createTopic("managed", "alias/aws/sns"))
	a.wantTableKey(function, keys["First"])

	topic := a.createTopic("oncall", keys["First"])
	oncall := &alertLog{queue: a.subscribe(topic, "oncall")}
	a.install("--kms-key", keys["Second"], "--topic", topic)
	if got := a.install().Topic; got != topic {
		t.Errorf("got the topic %s after an upgrade, want %s", got, topic)
	}
	a.wantTableKey(function, keys["Second"])
	a.invoke(function, a.tick(function, "fail"), true)
	oncall.await(a, function+" is failing", func() {})

	a.install("--kms-key", "", "--topic", "")
	a.wantTableKey(function, "")
	own.await(a, function+" recovered", func() {}) // the subscription has survived
	if strings.Contains(own.text, function+" is failing") {
		t.Errorf("the stack's topic received the other topic's alert:\n%s", own.text)
	}

	// The next stack does not manage the table.
	a.deploy("sam", false)
	a.solotick(0, "uninstall", "--yes")
	a.install("--kms-key", keys["First"])
	a.deploy("sam", true)
	a.wantTableKey(function, keys["First"])
}

// TestSecurityExample deploys examples/opentofu.
func TestSecurityExample(t *testing.T) {
	const function = "digest-terraform"
	a := newAccount(t)
	keys := a.deployStack("security", read(t, "testdata/security.yaml"), nil)
	topic := a.createTopic("oncall", keys["Second"])
	alerts := &alertLog{queue: a.subscribe(topic, "oncall")}
	dir, bin := filepath.Join(a.dir, "example", "project"), t.TempDir()
	a.check(os.CopyFS(dir, os.DirFS("../../examples/opentofu")))
	a.check(os.CopyFS(filepath.Join(dir, "function"), os.DirFS("testdata/function"))) // the script packs it
	a.check(os.Symlink(a.cli, filepath.Join(bin, "solotick")))
	a.upload() // creates the bucket
	a.solotick(0, "install", "--output", filepath.Join(dir, "files"))
	script, err := filepath.Abs("testdata/deploy")
	a.check(err)
	// The script gives OpenTofu an empty home directory, but a CLI from a clone needs Go's caches.
	caches, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE", "GOMODCACHE", "GOENV").Output()
	a.check(err)
	paths := strings.Split(string(caches), "\n")
	apply := func(parameters map[string]string) (string, error) {
		value, err := json.Marshal(parameters)
		a.check(err)
		cmd := exec.CommandContext(t.Context(), script, "terraform")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"),
			"TF_VAR_region="+a.cfg.Region, "TF_VAR_bucket="+bucket, "TF_VAR_parameters="+string(value),
			"GOCACHE="+paths[0], "GOMODCACHE="+paths[1], "GOENV="+paths[2])
		out, err := cmd.CombinedOutput()
		t.Logf("%s", out[max(0, len(out)-4000):]) // the plan contains the whole template
		return string(out), err
	}

	settings := map[string]string{"KmsKey": keys["First"], "AlertTopic": topic}
	// The first apply fails, because the name of the stack's bus is taken. That must not block the next apply.
	buses := eventbridge.NewFromConfig(a.cfg)
	_, err = buses.CreateEventBus(t.Context(), &eventbridge.CreateEventBusInput{Name: aws.String("solotick")})
	a.check(err)
	if out, err := apply(settings); err == nil || !strings.Contains(out, "passed: alarms can publish") || !strings.Contains(out, "already exists") {
		t.Fatalf("got %v, want the stack to fail after the tests", err)
	}
	_, err = buses.DeleteEventBus(t.Context(), &eventbridge.DeleteEventBusInput{Name: aws.String("solotick")})
	a.check(err)
	if _, err := apply(settings); err != nil {
		t.Fatalf("got %v, want a deployment after the cause is removed", err)
	}
	a.deploy("terraform", true)
	a.wantTableKey(function, keys["First"])
	a.invoke(function, a.tick(function, "fail"), true)
	alerts.await(a, function+" is failing", func() {})
	if out, err := apply(settings); err != nil || !strings.Contains(out, "0 added, 0 changed, 0 destroyed") {
		t.Errorf("got %v, want no changes", err)
	}

	if out, err := apply(map[string]string{"KmsKey": keys["Closed"], "AlertTopic": topic}); err == nil || !strings.Contains(out, "KMS key failed its test") {
		t.Errorf("got %v, want the key's test to fail", err)
	}
	a.wantTableKey(function, keys["First"])
	if out, err := apply(map[string]string{}); err == nil || !strings.Contains(out, "Nobody would receive") {
		t.Errorf("got %v, want an error that asks for a recipient", err)
	}
	_, err = apply(map[string]string{"AlertEmail": alertEmail})
	a.check(err)
	a.wantTableKey(function, "")
}

// createTopic returns the ARN of a new encrypted topic.
func (a account) createTopic(name, key string) string {
	a.Helper()
	out, err := sns.NewFromConfig(a.cfg).CreateTopic(a.Context(), &sns.CreateTopicInput{Name: &name, Attributes: map[string]string{"KmsMasterKeyId": key}})
	a.check(err)
	return *out.TopicArn
}

// wantRejected checks that install fails with an exit code and a message.
func (a account) wantRejected(code int, message string, flags ...string) {
	a.Helper()
	cmd := a.command(append([]string{"install", "--yes"}, flags...)...)
	cmd.Stderr = nil
	out, err := cmd.CombinedOutput()
	a.Logf("solotick install %s\n%s", strings.Join(flags, " "), out)
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), message) {
		a.Errorf("got %v, want exit code %d and %q", err, code, message)
	}
}

// wantTableKey checks the lock table's key, and that a function and the observer can use the table.
func (a account) wantTableKey(function, want string) {
	a.Helper()
	out, err := dynamodb.NewFromConfig(a.cfg).DescribeTable(a.Context(), &dynamodb.DescribeTableInput{TableName: aws.String("solotick")})
	a.check(err)
	got := ""
	if d := out.Table.SSEDescription; d != nil {
		got = aws.ToString(d.KMSMasterKeyArn)
	}
	if got != want {
		a.Errorf("the table has the key %q, want %q", got, want)
	}
	a.wantRuns(function, 1)
	a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false)
}
