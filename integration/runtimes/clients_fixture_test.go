//go:build runtimes

package runtimes

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/clients"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// layerEnviron unpacks the layer's clients, and returns the variables that Lambda sets to find them.
func layerEnviron(t *testing.T) []string {
	t.Helper()
	dir, files := t.TempDir(), fstest.MapFS{}
	for name, content := range clients.Layer() {
		files[name] = &fstest.MapFile{Data: []byte(content)}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return []string{"PYTHONPATH=" + filepath.Join(dir, "python"), "NODE_PATH=" + filepath.Join(dir, "nodejs", "node_modules")}
}

// clientJob runs the scenarios in testdata in one language.
type clientJob struct {
	*testing.T
	database
	language sdk
	layer    []string
	spec     job.Spec
	tick     time.Time
	force    bool

	// project is the directory of a handler, if the job runs handlers instead of scenarios.
	project string
}

func newClientJob(t *testing.T, l sdk) *clientJob {
	t.Helper()
	return &clientJob{
		T: t, database: newDatabase(t, nil), language: l, layer: layerEnviron(t),
		spec: job.Spec{Name: "report", Lease: time.Minute, ExpectedInterval: time.Hour}, tick: time.Now().Truncate(time.Second).Add(-880 * time.Millisecond),
	}
}

// forEachClient runs a test for each language, in parallel.
func forEachClient(t *testing.T, test func(j *clientJob)) {
	t.Helper()
	for _, l := range sdks(t) {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			test(newClientJob(t, l))
		})
	}
}

// script runs a scenario and returns its output.
func (j *clientJob) script(ctx context.Context, env []string, args ...string) (string, error) {
	file := "testdata/scenarios" + strings.Replace(j.language.suffix, ".mjs", ".cjs", 1)
	cmd := exec.CommandContext(ctx, j.language.interpreter, append([]string{file}, args...)...)
	if j.project != "" {
		cmd = j.handlerCommand(ctx, args[0])
	}
	env = append(env, j.layer...)
	cmd.Env, cmd.Stderr = env, j.Output()
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// runWith is like run, but first calls prepare, which returns the context for the run API.
func (j *clientJob) runWith(ctx context.Context, scenario string, env []string, prepare func(context.Context, *singleton.Run) context.Context) (res singleton.Result, out string, err error) {
	j.Helper()
	res, err = j.do(ctx, events.Tick{Time: j.tick, Force: j.force}, func(ctx context.Context, run *singleton.Run, server *runapi.Server) (err error) {
		end := server.Serve(prepare(ctx, run), run)
		out, err = j.script(ctx, append(server.Environ(), env...), scenario)
		return cmp.Or(err, end())
	})
	return res, out, err
}

// deliverTo connects a module's handler to the shared sequence. The ticks must be in the past.
func (j *clientJob) deliverTo(module string, env ...string) sequence.Deliver {
	return func(event events.Tick, fault func() error) error {
		_, err := j.do(j.Context(), event, func(ctx context.Context, run *singleton.Run, server *runapi.Server) error {
			end := server.Serve(ctx, run)
			_, err := j.script(ctx, append(server.Environ(), j.environ(env...)...), module)
			if err := cmp.Or(err, end()); err != nil {
				return err
			}
			return fault()
		})
		return err
	}
}

// do runs the job for an event, and gives the handler a server for the run API.
func (j *clientJob) do(ctx context.Context, event events.Tick, handler func(context.Context, *singleton.Run, *runapi.Server) error) (singleton.Result, error) {
	j.Helper()
	locks, err := lockkit.New(j.Client(), "locks")
	if err != nil {
		j.Fatal(err)
	}
	server, err := runapi.Listen(ctx, runapi.Config{Client: j.Client()})
	if err != nil {
		j.Fatal(err)
	}
	defer server.Close()

	return singleton.Do(ctx, locks, j.spec, event, func(ctx context.Context, run *singleton.Run) error { return handler(ctx, run, server) })
}

// run runs the job's tick with a scenario as its handler.
func (j *clientJob) run(scenario string, env ...string) (singleton.Result, string, error) {
	j.Helper()
	return j.runWith(j.Context(), scenario, env, func(ctx context.Context, _ *singleton.Run) context.Context { return ctx })
}

// written returns how often each of the scenarios' items was written, such as "110000".
func (j *clientJob) written() (counts string) {
	for _, id := range "abcdef" {
		n, ok := j.bill(string(id))["written"].(*types.AttributeValueMemberN)
		if !ok {
			n = &types.AttributeValueMemberN{Value: "0"}
		}
		counts += n.Value
	}
	return counts
}
