package cli

import (
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestExecLetsFiltersFinish(t *testing.T) {
	const writer = "{ timeout .3 tail -f /dev/null; echo x; }" // in sleep, it would count as a watchdog
	for name, c := range map[string]struct{ script, check string }{
		"archive":      {"seq 300000 | tee >(gzip >dump.gz) | sha256sum", `[ "$(gzip -dc dump.gz | tail -n 1)" = 300000 ]`},
		"rename":       {"echo x > >(cat >t; sleep .2; mv t f)", "grep x f"},
		"log":          {"exec > >(tee l); echo last", "grep last l"},
		"background":   {"(sleep .3; echo x) | cat >f &", "grep x f"},
		"named pipe":   {"mkfifo p; tee l <p & exec >p; echo last", "grep last l"},
		"closed input": {"echo x > >(read -r x; exec <&-; : >closed; sleep .1; echo $x >f); ./await closed", "grep x f"},

		"log mailed from a file":       {"exec > >(cat >t; sh -c 'sleep .5; cat >log' <t) 2>&1; sleep .1; echo last", "grep last log"},
		"archive uploaded from a file": {"seq 99 > >(gzip >t && sh -c ': >reopened; sleep .5; cat >up' <t); ./await reopened", "gzip -t <up"},
		"loop over a file":             {"seq 3 > >(cat >t; while read -r l; do : >reopened; sleep .2; echo $l >>f; done <t); ./await reopened", "grep 3 f"},

		"background writer to a log":      {"exec > >(tee log); " + writer + " &", "grep x log"},
		"background writer to an archive": {"exec 3> >(gzip >f); " + writer + " >&3 &", "gzip -dc <f | grep x"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "archive" {
				slow.SkipIfShort(t)
			}
			r := startScript(t, c.script, scriptOptions{})
			r.wantExit(0)
			r.wantFile("stderr", "")

			check := exec.CommandContext(t.Context(), "sh", "-c", c.check)
			check.Dir = r.dir
			r.check(check.Run())
		})
	}
}

// The grace period exceeds the test's timeout, so waiting for the watchdog would fail the test.
func TestExecKillsWatchdogWithoutWaiting(t *testing.T) {
	for name, watchdog := range map[string]string{
		"plain":         "(./worker dog; echo >fired) &",
		"canceled":      "(./worker dog; echo >fired) & ./await dog.pid; kill $!",
		"closed input":  "(./worker dog; echo >fired) <&- &",
		"user's pipe":   "(./worker dog; echo >fired) <&0 &",
		"file as input": "(./worker dog; echo >fired) <job &",
		"another group": "(timeout 1h ./worker dog; echo >fired) &",
		"nested exec":   "./solotick --table locks exec inner -- ./worker dog &",
	} {
		t.Run(name, func(t *testing.T) {
			if name != "plain" {
				slow.SkipIfShort(t)
			}
			r := startScript(t, watchdog+"\n./await finish", scriptOptions{line: "echo | run"})
			r.await("dog.pid")
			r.write("finish", "")

			r.wantExit(0)
			r.wantDead("dog")
			r.wantFile("fired", "")
			r.wantFile("stderr", "")
		})
	}
}

// With job control, a background job does not ignore SIGINT, so only its input distinguishes it from a filter.
func TestExecKillsJobThatInheritsUsersFile(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, "set -m; ./worker dog & ./await dog.pid", scriptOptions{line: "run <job"})

	r.wantExit(0)
	r.wantDead("dog")
}

// The watchdog inherits the filter's pipe, so the filter cannot finish while the watchdog lives.
func TestExecKillsWatchdogThatBlocksFilter(t *testing.T) {
	slow.SkipIfShort(t)
	const script = "exec > >(tee log)\n(sleep 7200 & echo $! >dog.pid; wait; echo >fired) &\n./await dog.pid; echo last\n"
	for name, ending := range map[string]string{"running": "", "canceled": "kill $!"} {
		t.Run(name, func(t *testing.T) {
			r := startScript(t, script+ending, scriptOptions{})

			r.wantExit(0)
			r.wantDead("dog")
			r.wantFile("fired", "")
			r.wantFile("log", "last\n")
		})
	}
}

func TestExecManualSampleWaitsForSlowFilter(t *testing.T) {
	manual, err := os.ReadFile("../../docs/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	sample := regexp.MustCompile("set -e; exec 3>[^`]*").Find(manual)

	const tools = "dump() { echo data; }; gzip() { sleep .1; cat; }\n"
	r := startScript(t, tools+string(sample), scriptOptions{flags: "--grace 1ms"})
	r.wantExit(0)
	r.wantFile("dump.gz", "data\n")

	failed := startScript(t, "dump() { return 7; }\n"+string(sample), scriptOptions{})
	failed.wantExit(7)
}

// slowFilter runs until the test creates the file "proceed".
const slowFilter = "echo x > >(echo $BASHPID >filter.pid; : >started; ./await proceed; cat >f); ./await started"

func TestExecReportsFilterThatItCutsOff(t *testing.T) {
	t.Run("after the grace period", func(t *testing.T) {
		r := startScript(t, slowFilter, scriptOptions{flags: "--grace 50ms"})
		r.wantExit(0)
		r.wantDead("filter")
		r.wantWarning("cut off")
	})
	t.Run("soon after a failure", func(t *testing.T) {
		slow.SkipIfShort(t)
		r := startScript(t, slowFilter+"; exit 7", scriptOptions{})
		r.wantExit(7)
		r.wantDead("filter")
		r.wantWarning("cut off")
	})
	t.Run("after a lost lease", func(t *testing.T) {
		slow.SkipIfShort(t)
		r := startScript(t, slowFilter, scriptOptions{flags: "--lease " + shortLease})
		r.until("the script's exit", func() bool { return r.state("job") == "" })
		r.loseLease()

		r.wantExit(exitFailed)
		r.wantDead("filter")
		r.wantWarning("cut off")
		r.wantWarning("ended as lost")
	})
}

// awaitHeartbeat waits for the next renewal, at which a run notices a stop request.
func (r *scriptRun) awaitHeartbeat() {
	r.Helper()
	version := func() string {
		state, err := control.New(r.Locks).Look(r.Context(), "backup")
		r.check(err)
		return state.Version
	}

	before := version()
	r.until("a heartbeat", func() bool { return version() != before })
}

func TestExecCompletesTickDespiteStopDuringFilter(t *testing.T) {
	slow.SkipIfShort(t)
	const tick = "--tick 2026-12-01T02:00:00Z"
	for name, stop := range map[string]func(*scriptRun){
		"signal":  func(r *scriptRun) { r.signal("solotick", syscall.SIGTERM) },
		"request": func(r *scriptRun) { r.want(exitOK, "--table locks stop backup --yes") },
	} {
		t.Run(name, func(t *testing.T) {
			r := startScript(t, slowFilter, scriptOptions{flags: tick + " --lease " + shortLease})
			r.until("the script's exit", func() bool { return r.state("job") == "" })
			r.awaitHeartbeat()
			stop(r)
			r.awaitHeartbeat()
			r.write("proceed", "")

			r.wantExit(0)
			r.wantFile("f", "x\n")
			r.want(75, "--table locks exec backup --skipped 75 "+tick+" -- true")
		})
	}
}

func TestExecLeavesChildrenAfterExitInTerminal(t *testing.T) {
	r := startScript(t, "./worker child & "+slowFilter, scriptOptions{terminal: true})
	r.wantExit(0)
	r.wantUntouched("child", "filter")
}
