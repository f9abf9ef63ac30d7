//go:build compat

package compat

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// installedReleases have the installation and long jobs. These tests need the Git history.
var installedReleases = releasesFrom("416e3cc4")

// rebuiltJob writes three pages in each of two partitions, one page per invocation.
const rebuiltJob = `package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	solotick.StartWithFinal(job.Spec{Name: "export", FinishWithin: time.Hour, Partitions: 2}, func(ctx context.Context, run *solotick.Run) error {
		fmt.Printf("PAGE %d/%d\n", run.Partition, len(run.Cursor))
		if len(run.Cursor) == 2 {
			return nil
		}
		return errors.Join(run.Checkpoint(ctx, run.Cursor+"x"), run.Yield())
	}, func(context.Context, *solotick.Run) error {
		fmt.Println("PAGE final")
		return nil
	})
}
`

// A rebuilt function is tested under the current lock policy, so it also works under the released one.
// The grant for a KMS key does not matter, because the table of a released installation has no key.
func TestLockPolicyOfInstallationIsUnchanged(t *testing.T) {
	const file = "internal/ops/install/templates/solotick.template.json"
	current, err := os.ReadFile(filepath.Join(library.dir, file))
	if err != nil {
		t.Fatal(err)
	}
	// A released policy refers to the table's resource, whose name is constant.
	tableName := strings.NewReplacer(`:table/",{"Fn::If":["ExistingTableIsDefault",{"Ref":"LocksTable84FB9352"},"solotick"]}`, `:table/solotick"`)
	policies := func(text []byte) (all []string) {
		var template struct{ Resources map[string]map[string]any }
		if err := json.Unmarshal(text, &template); err != nil {
			t.Fatal(err)
		}
		for _, r := range template.Resources {
			if r["Type"] == "AWS::IAM::ManagedPolicy" {
				document := r["Properties"].(map[string]any)["PolicyDocument"].(map[string]any)
				document["Statement"] = slices.DeleteFunc(document["Statement"].([]any), func(s any) bool { return s.(map[string]any)["Action"] == "kms:Decrypt" })
				encoded, err := json.Marshal(r)
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, tableName.Replace(string(encoded)))
			}
		}
		return all
	}
	for _, release := range installedReleases {
		got, want := policies(current), policies(output(t, library.dir, "git", "show", release+":"+file))
		if len(want) != 1 || !slices.Equal(got, want) {
			t.Errorf("got the policies %v, want those of %s: %v", got, release, want)
		}
	}
}

// The job has only the variables and permissions that the released constructs give it.
func TestReleasedObserverContinuesRebuiltJob(t *testing.T) {
	dir, source := t.TempDir(), filepath.Join(t.TempDir(), "job.go")
	if err := os.WriteFile(source, []byte(rebuiltJob), 0o600); err != nil {
		t.Fatal(err)
	}
	output(t, library.dir, "go", "build", "-o", filepath.Join(dir, "job"), source)
	for _, release := range toBuild(installedReleases) {
		t.Run(release, func(t *testing.T) { continueUnder(t, release, filepath.Join(dir, "job")) })
	}
}

// continueUnder runs one tick of the job's executable with a release's observer.
func continueUnder(t *testing.T, release, job string) {
	t.Helper()
	dir := checkOut(t, release)
	compileIn(t, dir, "build", "-o", "observer", "./cmd/observer")

	s := &releasedStack{T: t, db: dynamotest.New(), account: accounttest.New(), job: make(chan []byte, 100), observer: make(chan []byte, 100), completed: make(chan struct{})}
	if err := dynamotest.CreateTable(t.Context(), s.db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	s.account.DB, s.account.Cloud.Rule = s.db, s.publish
	s.account.Cloud.Manifest = func() manifest.Manifest {
		return manifest.Manifest{Bus: "bus", Jobs: []manifest.Job{{Function: "export"}}}
	}
	s.account.OnInvoke = func(_ string, event []byte) { s.job <- event }
	s.start(filepath.Join(dir, "observer"), s.observer, s.serveObserver, "SOLOTICK_MANIFEST=/solotick/shop/jobs", "AWS_LAMBDA_FUNCTION_NAME=observer")
	stop := s.start(job, s.job, s.serveJob, "SOLOTICK_EVENT_BUS=bus")
	s.job <- fmt.Appendf(nil, `{"tick":%q,"execution_id":"1","attempt":"1"}`, time.Now().UTC().Format(time.RFC3339))
	select {
	case <-s.completed:
	case <-time.After(2 * time.Minute):
		t.Error("the tick did not complete")
	}
	log := stop()
	got := regexp.MustCompile(`PAGE \S+`).FindAllString(log, -1)
	if slices.Sort(got); strings.ReplaceAll(strings.Join(got, " "), "PAGE ", "") != "0/0 0/1 0/2 1/0 1/1 1/2 final" {
		t.Errorf("wrote %q, want each page once; log:\n%s", got, log)
	}
}

func output(t *testing.T, dir, name string, args ...string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return out
}

// releasedStack fakes the services that connect a job and its observer.
type releasedStack struct {
	*testing.T
	db            *dynamotest.DB
	account       *accounttest.Account
	job, observer chan []byte // pending invocations
	completed     chan struct{}
}

// start runs a function. The result stops it and returns its log.
func (s *releasedStack) start(executable string, invocations chan []byte, services http.HandlerFunc, variables ...string) (stop func() string) {
	mux := http.NewServeMux()
	mux.Handle("/", services)
	mux.HandleFunc("/2018-06-01/runtime/invocation/next", func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case event := <-invocations:
			w.Header().Set("Lambda-Runtime-Aws-Request-Id", rand.Text())
			w.Header().Set("Lambda-Runtime-Deadline-Ms", fmt.Sprint(time.Now().Add(5*time.Minute).UnixMilli()))
			w.Write(event)
		}
	})
	mux.HandleFunc("/2018-06-01/runtime/invocation/{id}/{result}", func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.PathValue("result") == "error" {
			s.Errorf("%s failed: %s", filepath.Base(executable), body)
		}
		w.WriteHeader(http.StatusAccepted)
	})
	server := httptest.NewServer(mux)
	var log bytes.Buffer
	cmd := exec.CommandContext(s.Context(), executable)
	cmd.Stdout, cmd.Stderr, cmd.Env = &log, &log, variables
	cmd.Env = append(cmd.Env, "SOLOTICK_LOCK_TABLE=locks", "AWS_LAMBDA_RUNTIME_API="+server.Listener.Addr().String(),
		"AWS_ENDPOINT_URL="+server.URL, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true")
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	stop = func() string {
		_, _ = cmd.Process.Kill(), cmd.Wait() // the process may have been stopped before
		server.Close()
		return log.String()
	}
	s.Cleanup(func() {
		if log := stop(); s.Failed() {
			s.Log(log)
		}
	})
	return stop
}

func (s *releasedStack) serveObserver(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Amz-Target") != "AmazonSSM.GetParametersByPath" {
		s.account.ServeHTTP(w, r)
		return
	}
	// The released constructs stored this text.
	const stored = `{"table":{"name":"locks","pk":"pk","sk":"sk"},"jobs":[{"function":"export","observer":"observer","spec":{"Name":"export","FinishWithin":3600000000000,"Partitions":2}}]}`
	fmt.Fprintf(w, `{"Parameters":[{"Name":"01","Value":%q}]}`, stored)
}

func (s *releasedStack) serveJob(w http.ResponseWriter, r *http.Request) {
	_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	if operation == "PutEvents" {
		s.account.ServeHTTP(w, r)
		return
	}
	body, _ := io.ReadAll(r.Body)
	allowed := slices.Contains([]string{"GetItem", "UpdateItem", "TransactWriteItems"}, operation) && !regexp.MustCompile(`"(Put|Delete)":`).Match(body)
	keys := regexp.MustCompile(`"pk":\{"S":"([^"]*)"`).FindAllSubmatch(body, -1)
	for _, key := range keys {
		allowed = allowed && regexp.MustCompile(`^LOCK#export(#p..)?$`).Match(key[1])
	}
	if !allowed || keys == nil {
		s.Errorf("the released role does not allow %s %s %s", r.URL, operation, body)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.db.ServeHTTP(w, r)
}

func (s *releasedStack) publish(event []byte) {
	s.observer <- event
	if bytes.Contains(event, []byte(`"outcome":"completed"`)) && !bytes.Contains(event, []byte(`"partition":`)) {
		close(s.completed)
	}
}
