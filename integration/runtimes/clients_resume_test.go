//go:build runtimes

package runtimes

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/lockkit/singleton"
)

// wantFake runs a scenario with a FakeRun, and matches its output against a regular expression.
func (j *clientJob) wantFake(scenario, env, want string) {
	j.Helper()
	if out, err := j.script(j.Context(), strings.Fields(env), scenario, "fake"); err != nil || !regexp.MustCompile(want).MatchString(out) {
		j.Errorf("%s %s: %v; printed:\n%.2000s", scenario, env, err, out)
	}
}

func TestFakeRunResumesLoopThatIsCalledAgain(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.wantFake("call twice", "", `^setup\na\nb\nfailed\nsolotick: .*called again.*\nc\nd\ne\nf\ntrue\nfake true `)
		j.wantFake("call twice", "WAIT_AT=c", `^setup\na\nb\nfalse\nsolotick: .*called again.*\nc\nd\ne\nf\ntrue\nfake true 0 - 20 `)
		j.wantFake("call twice", `FAKE={"yieldAfter":2}`, `^setup\na\nb\nfalse\nsolotick: .*called again.*\nfalse\nfake false `)
	})
}

func TestFakeRunShowsCursorAfterFinishedLoop(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.wantFake("shows cursor", `FAKE={"loopFinished":true}`, `^null\nsolotick: .*empty\ntrue\n`)
		j.wantFake("shows cursor", `FAKE={"loopFinished":true,"final":true} CURSOR={"n":4}`, `^{"n":4}\n`)
		j.wantFake("shows cursor", "RUNS=2", `^-\ntrue\n{"n":5,.*\nsolotick: .*empty\ntrue\nfake true 6 `)
		j.wantFake("one page", "RUNS=2", `^-\nuploaded\nnull\n`)
		if res, _, _ := j.run("one page", "CRASH_AT=upload"); res.Outcome != singleton.Failed {
			j.Fatalf("%+v", res)
		}
		if _, out, err := j.run("one page"); err != nil || out != "null\nuploaded" {
			j.Errorf("under the wrapper: %v; printed %q", err, out)
		}
	})
}

func TestFakeRunRejectsCycleThatSpansRuns(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.wantFake("cycle", `FAKE={"yieldAfter":1} RUNS=5`, `^first\nfalse\nx\nfalse\ny\n(caught .*is repeated\n){3}fake false `)
	})
}

func TestFakeRunWarnsAboveDefaultLimits(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for scenario, largest := range map[string]int{"long checkpoint": 512, "long key": 143} {
			fits, exceeds := fmt.Sprint("SIZE=", largest), fmt.Sprint("SIZE=", largest+1)
			j.wantFake(scenario, fits, `^true\n`)
			j.wantFake(scenario, exceeds, `^solotick: .*default is 512.*\ntrue\n`)
			j.wantFake(scenario, exceeds+` FAKE={"maxCursor":2048}`, `^true\n`)
			j.wantFake(scenario, exceeds+` FAKE={"maxCursor":512}`, `^caught RunRefused`)
			if _, out, _ := j.run(scenario, exceeds); !strings.HasPrefix(out, "caught RunRefused") {
				j.Errorf("%s: the wrapper printed %q", scenario, out)
			}
		}
	})
}

func TestPagesAcceptsTheSameLongTokensAsFakeRun(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for _, c := range []struct{ size, want string }{{"SIZE=4095", "caught RunRefused"}, {"SIZE=4094", "true"}} { // two quotes count too
			j.wantFake("long token", c.size+` FAKE={"maxCursor":512}`, "^"+c.want)
			if _, out, _ := j.run("long token", c.size); !strings.HasPrefix(out, c.want) {
				j.Errorf("%s: the wrapper printed %q, want %q", c.size, out, c.want)
			}
		}
	})
}

func TestPythonWaitsForFuturesAndRejectsCoroutines(t *testing.T) {
	t.Parallel()
	j := newPythonJob(t)
	for scenario, want := range map[string]string{"failed future": "mail server is down", "async list": "asyncio.Runner", "async page": "asyncio.Runner"} {
		if res, out, _ := j.run(scenario); res.Outcome != singleton.Failed || !strings.Contains(out, want) {
			t.Errorf("%s: %+v; printed %q", scenario, res, out)
		}
		j = newPythonJob(t)
	}
	if res, out, err := j.run("futures"); res.Outcome != singleton.Completed || len(res.Skipped) != 1 || out != "a\nc\nd\ne\nf\ntrue" {
		t.Errorf("%+v, %v; printed %q", res, err, out)
	}
}

func newPythonJob(t *testing.T) *clientJob {
	t.Helper()
	for _, language := range sdks(t) {
		if language.suffix == ".py" {
			return newClientJob(t, language)
		}
	}
	t.Fatal("Python is not installed")
	return nil
}

func TestAsynchronousExampleResumesAfterKillAndError(t *testing.T) {
	t.Parallel()
	j := newPythonJob(t)
	j.useProject()
	_, database := j.billingDatabase("CREATE TABLE unused ()")
	s := &services{killAt: 120, statuses: map[string][]int{"7": {http.StatusUnprocessableEntity}, "200": {http.StatusServiceUnavailable}}}
	j.expect("asynchronous", append(j.startServices(s), database), singleton.Failed, singleton.Failed, singleton.Completed)
	j.checkMails(s, 249)
}

// Lambda's runtimes report an exception without its cause.
func TestWhyShowsChainedCause(t *testing.T) {
	t.Parallel()
	const python = `import solotick

def send(user, key):
    raise RuntimeError("could not send") from ConnectionError("port 25 is closed")

def handler(event, context):
    solotick.current().items(lambda after: (["a"], False), str, send)
`
	const node = `import { current } from "solotick";

function handle() {
  throw new Error("could not send", { cause: new Error("port 25 is closed") });
}

export const handler = async () => (await current()).items({ list: () => [["a"], false], key: String, handle });
`
	for language, runtime := range map[string]string{"python": "python -m awslambdaric", "node": "aws-lambda-ric"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			p := newSAMProject(t, map[string]string{"app.py": python, "app.mjs": node})
			out, log := p.shell(shell.Line("solotick", "up", "--listen", "127.0.0.1:0", "--off", "all", "--keep-event", "--command", "job="+runtime+" app.handler",
				"--env", "AWS_ENDPOINT_URL_SSM=http://127.0.0.1:0", // only the job may use its mock
				"--", "sh", "-c", "solotick run job --tick now >&2; solotick why job --at now; true"), true)
			if !regexp.MustCompile(`could\s+not\s+send:\s+\w*Error:\s+port\s+25\s+is\s+closed`).MatchString(out) {
				t.Errorf("why printed:\n%s\n%s", out, log)
			}
		})
	}
}
