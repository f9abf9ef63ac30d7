//go:build integration

package integration

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

const (
	// greetingPackage is the only package of the shared module.
	greetingPackage = `package greeting

import _ "embed"

//go:embed name.txt
var name string

func Text() string { return "Hello " + name }
`
	// greetingJob stores and prints the shared package's text, followed by a variable from the template.
	greetingJob = `package main

import (
	"context"
	"os"

	"example.com/greeting"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	table := solotick.Table("MAILS_TABLE", "with the mails")
	solotick.Start(job.Spec{Name: "JOB"}, func(ctx context.Context, run *solotick.Run) error {
		text := greeting.Text() + " " + os.Getenv("LIMIT")
		println(text)
		return run.Commit(ctx, types.TransactWriteItem{Put: &types.Put{TableName: &table, Item: solotick.Key{
			"id":   &types.AttributeValueMemberS{Value: "JOB"},
			"text": &types.AttributeValueMemberS{Value: text},
		}}})
	})
}
`
	greetingFunction = `
  JOB:
    Type: AWS::Serverless::Function
    Metadata: {BuildMethod: go1.x}
    Properties:
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: JOB
      Timeout: 120
      Environment: {Variables: {SOLOTICK_SPEC: '{"name": "JOB"}', MAILS_TABLE: !Ref Mails, LIMIT: 10}}
      Events: {Daily: {Type: Schedule, Properties: {Schedule: rate(1 day)}}}`
)

// The workspace has a module for each of two functions, a shared module and a SAM template.
func TestWorkspaceRunsEditedSharedModule(t *testing.T) {
	t.Setenv("GOWORK", "")
	t.Setenv("GOFLAGS", "")
	t.Setenv("DYNAMODB_ENDPOINT", "")
	jobs := []string{"letters", "report"}
	root := newWorkspace(t, jobs)

	for name, c := range map[string]struct {
		dir   string
		flags []string
	}{
		"root":              {".", nil},
		"function's module": {"report", []string{"--schema", "../template.yaml"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := &module{t, filepath.Join(root.dir, c.dir), root.program}
			root := &module{t, root.dir, root.program}
			root.write("greeting/greeting.go", greetingPackage)
			root.write("greeting/name.txt", "Ann")

			for _, job := range jobs {
				out, logged, code := m.run(append([]string{"invoke", job}, c.flags...)...)
				if code != 0 || !strings.Contains(logged, "Hello Ann 10") {
					t.Fatalf("invoke %s: code %d: %s%s", job, code, out, logged)
				}
			}

			address, stop, logged := m.upWithOutput(append([]string{"--fresh", "--off", "all"}, c.flags...)...)
			defer stop()

			for i, step := range []struct{ file, content, want string }{
				{want: "Hello Ann 10"},
				{"greeting/greeting.go", strings.Replace(greetingPackage, "Hello", "Goodbye", 1), "Goodbye Ann 10"},
				{"greeting/name.txt", "Bob", "Goodbye Bob 10"},
			} {
				if step.file != "" {
					root.write(step.file, step.content)
					m.awaitRebuilds(logged, i*len(jobs))
				}

				tick := time.Now().UTC().Add(time.Duration(i-10) * time.Minute).Format(time.RFC3339)
				for _, job := range jobs {
					m.solotick(address, "run", job, "--tick", tick)
					if got := m.storedText(address, job); got != step.want {
						t.Fatalf("%s stored %q, want %q\n%s", job, got, step.want, logged)
					}
				}
			}
		})
	}
}

// newWorkspace returns a workspace without its shared package.
func newWorkspace(t *testing.T, jobs []string) *module {
	t.Helper()
	single := newModule(t)
	m := &module{t, t.TempDir(), single.program}

	work := "go 1.26.0\n\nuse ./greeting\n"
	template := "Transform: AWS::Serverless-2016-10-31\nResources:\n  Mails: {Type: AWS::Serverless::SimpleTable}"
	for _, job := range jobs {
		m.write(job+"/go.mod", strings.Replace(single.read("go.mod"), "example.com/acme", "example.com/"+job, 1))
		m.write(job+"/go.sum", single.read("go.sum"))
		m.write(job+"/main.go", strings.ReplaceAll(greetingJob, "JOB", job))
		work += "use ./" + job + "\n"
		template += strings.ReplaceAll(greetingFunction, "JOB", job)
	}

	m.write("greeting/go.mod", "module example.com/greeting\n\ngo 1.26\n")
	m.write("go.work", work)
	m.write("template.yaml", template)
	return m
}

// awaitRebuilds waits until up has reported the given number of rebuilt jobs since its start.
func (m *module) awaitRebuilds(logged *output, want int) {
	m.Helper()
	for end := time.Now().Add(3 * time.Minute); strings.Count(logged.String(), "rebuilt") < want; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			m.Fatalf("up did not rebuild %d jobs:\n%s", want, logged)
		}
	}
}

// storedText returns the text that a job wrote to the local table.
func (m *module) storedText(address, job string) string {
	m.Helper()
	db := dynamodb.New(dynamodb.Options{
		BaseEndpoint: &address, Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
	})
	stored, err := db.GetItem(m.Context(), &dynamodb.GetItemInput{
		TableName: new("Mails"), Key: map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: job}},
	})
	if err != nil {
		m.Fatal(err)
	}

	text, ok := stored.Item["text"].(*types.AttributeValueMemberS)
	if !ok {
		m.Fatalf("%s stored no text: %v", job, stored.Item)
	}
	return text.Value
}
