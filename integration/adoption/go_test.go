//go:build adoption

package adoption

import (
	"archive/zip"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/monitor/history"
)

// goProjects maps a tool to the files that add Go functions and long jobs to its project.
var goProjects = map[string][]string{"sam": {"go.yaml", "long.yaml"}, "cdk": {"go.ts"}, "terraform": {"go.tf"}}

// buildGoFunction writes the code of the Go functions to a.dir.
func (a account) buildGoFunction() {
	a.Helper()
	a.exec(".", "go", "build", "-ldflags=-s -w", "-o", filepath.Join(a.dir, "go", "bootstrap"), "./testdata/gofunction")
	file, err := os.Create(filepath.Join(a.dir, "gofunction.zip"))
	a.check(err)
	archive := zip.NewWriter(file)
	a.check(errors.Join(archive.AddFS(os.DirFS(filepath.Join(a.dir, "go"))), archive.Close(), file.Close()))
}

// withGo returns a tool's adopted project with its Go functions and any other files of its testdata.
func (a account) withGo(tool string, files ...string) string {
	a.Helper()
	source := read(a.T, "testdata", tool, projects[tool])
	for _, file := range slices.Concat(goProjects[tool], files) {
		source += strings.ReplaceAll(read(a.T, "testdata", tool, file), "@DIR@", a.dir)
	}
	return source
}

// wantGoFunctionAdopted tests the three triggers of a Go function.
func (a account) wantGoFunctionAdopted(function string) {
	a.Helper()
	tick := a.tick(function, "id")
	a.invoke(function, tick, false)
	a.invoke(function, tick, false)

	client := lambda.NewFromConfig(a.cfg)
	var purges sync.WaitGroup
	for range 2 {
		purges.Go(func() {
			out, err := client.Invoke(a.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: []byte(`{"task": "purge"}`)})
			if err != nil || out.FunctionError != nil {
				a.Errorf("the constant input failed: %v, %+v", err, out)
			}
		})
	}
	purges.Wait()
	if got, want := read(a.T, a.dir, function), "tick begin end begin end "; got != want {
		a.Errorf("got the runs %q, want %q", got, want)
	}

	a.want(0, "pause "+function+" --reason test")
	if got := a.get(function, "/articles"); got != "served /articles" {
		a.Errorf("got the HTTP response %q during a pause", got)
	}
	a.want(0, "resume "+function)
	a.want(0, "scan "+function, " job ", "once per tick", "one at a time")
}

// get sends a request to a function's URL, by way of the emulator's address.
func (a account) get(function, path string) string {
	a.Helper()
	config, err := lambda.NewFromConfig(a.cfg).GetFunctionUrlConfig(a.Context(), &lambda.GetFunctionUrlConfigInput{FunctionName: &function})
	a.check(err)
	address, err := url.Parse(*config.FunctionUrl)
	a.check(err)
	request, err := http.NewRequestWithContext(a.Context(), http.MethodGet, os.Getenv("AWS_ENDPOINT_URL")+path, nil)
	a.check(err)
	request.Host = address.Host
	response, err := http.DefaultClient.Do(request)
	a.check(err)
	body, err := io.ReadAll(response.Body)
	a.check(errors.Join(err, response.Body.Close()))
	return string(body)
}

// wantMissedTickAlert pretends that the observer has monitored an hourly function for a day. The
// function's last tick is almost two hours old.
func (a account) wantMissedTickAlert(alerts *alertLog, function string) {
	a.Helper()
	store := a.history("solotick")
	job, since := function+"#"+a.rule(function), time.Now().Add(-24*time.Hour)
	alerts.await(a, job+" is overdue", func() {
		a.check(store.Watch(a.Context(), a.arn("lambda", "function:"+job), history.Watched{Fingerprint: "rate(1 hour) ", Changed: since, Since: since}))
	})
	a.want(0, "history "+function, "completed")
}

func (a account) history(table string) *history.Store {
	a.Helper()
	store, err := history.New(dynamodb.NewFromConfig(a.cfg), history.Config{Table: table, PartitionKey: "pk", SortKey: "sk"})
	a.check(err)
	return store
}
