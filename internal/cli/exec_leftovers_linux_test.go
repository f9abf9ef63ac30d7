package cli

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
)

func TestExecLetsDescendantsFinish(t *testing.T) {
	for name, c := range map[string]struct{ script, check string }{
		"upload":       {"(sleep .3; echo x >up) &", "grep x up"},
		"several jobs": {"for i in 1 2 3; do (sleep .$i; echo x >$i) & done", "cat 1 2 3"},
		"nohup":        {"nohup sh -c 'sleep .3; echo x >up' >/dev/null 2>&1 &", "grep x up"},
		"chain":        {"(sleep .1; (sleep .1; (sleep .1; echo x >up) &) &) &", "grep x up"},
		"archive":      {"seq 300000 | tee >(gzip >dump.gz) | sha256sum", `[ "$(gzip -dc dump.gz | tail -n 1)" = 300000 ]`},
		"rename":       {"echo x > >(cat >t; sleep .2; mv t f)", "grep x f"},
		"log":          {"exec > >(tee l); echo last", "grep last l"},
		"background":   {"(sleep .3; echo x) | cat >f &", "grep x f"},
		"named pipe":   {"mkfifo p; tee l <p & exec >p; echo last", "grep last l"},
		"closed input": {"echo x > >(read -r x; exec <&-; : >closed; sleep .1; echo $x >f); ./await closed", "grep x f"},

		"log mailed from a file": {"exec > >(cat >t; sh -c 'sleep .5; cat >log' <t) 2>&1; sleep .1; echo last", "grep last log"},
		"throttled writer":       {"exec 3> >(gzip >f); (echo 1; sleep .3; echo 2) >&3 &", "gzip -dc <f | grep 2"},
		"nested exec":            {"./solotick --table locks exec inner -- sleep .3 && echo x >up &", "grep x up"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "upload" {
				slow.SkipIfShort(t)
			}
			inBothModes(t, func(t *testing.T, terminal bool) {
				t.Helper()
				r := startScript(t, c.script, scriptOptions{terminal: terminal})
				r.wantExit(0)

				check := exec.CommandContext(t.Context(), "sh", "-c", c.check)
				check.Dir = r.dir
				r.check(check.Run())
				if name != "nested exec" { // which can report a wait on a busy machine
					r.wantFile("stderr", "")
				}
			})
		})
	}
}

// The grace period exceeds the test's timeout, so waiting for a helper would fail the test.
func TestExecDoesNotWaitForEndedHelpers(t *testing.T) {
	// dog.pid exists before it has its content, so the kill must wait for a later file.
	const watchdog = "(sleep 7200 & echo $! >dog.pid; : >armed; wait; echo >fired) & ./await armed; kill $!"
	for name, script := range map[string]string{
		"canceled watchdog":        watchdog,
		"watchdog that blocks tee": "exec > >(tee -i log); " + watchdog,
		"helper killed by a trap":  "tail -f /dev/null & echo $! >dog.pid; trap 'kill $!' EXIT; sleep .1",
	} {
		t.Run(name, func(t *testing.T) {
			if name != "canceled watchdog" {
				slow.SkipIfShort(t)
			}
			inBothModes(t, func(t *testing.T, terminal bool) {
				t.Helper()
				r := startScript(t, script, scriptOptions{terminal: terminal})

				r.wantExit(0)
				r.until("the helper's exit", func() bool { return r.state("dog") == "" })
				r.wantFile("fired", "")
				r.wantFile("stderr", "")
			})
		})
	}
}

func TestExecDoesNotWaitForDaemonOrUsersPipeline(t *testing.T) {
	inBothModes(t, func(t *testing.T, terminal bool) {
		t.Helper()
		const script = "setsid ./worker daemon & ./await daemon.pid; ./await downstream.pid"
		r := startScript(t, script, scriptOptions{terminal: terminal, line: "run | (./await job.pid; ./worker downstream)"})

		r.wantExit(0)
		r.wantUntouched("daemon", "downstream")
	})
}

func TestExecManualSampleReportsFailures(t *testing.T) {
	manual, err := os.ReadFile("../../docs/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	sample := regexp.MustCompile("set -e; exec 3>[^`]*").Find(manual)

	const tools = "dump() { echo data; }; gzip() { sleep .1; cat; }\n"
	r := startScript(t, tools+string(sample), scriptOptions{})
	r.wantExit(0)
	r.wantFile("dump.gz", "data\n")

	failed := startScript(t, "dump() { return 7; }\n"+string(sample), scriptOptions{})
	failed.wantExit(7)

	filterFailed := startScript(t, "dump() { :; }; gzip() { sleep .1; return 8; }\n"+string(sample), scriptOptions{})
	filterFailed.wantExit(8)
}

// slowFilter runs until the test creates the file "proceed".
const slowFilter = "echo x > >(echo $BASHPID >filter.pid; : >started; ./await proceed; cat >f); ./await started"

const leftoverTick = "--tick 2026-12-01T02:00:00Z"

// wantTickOpen checks whether the tick runs again.
func (r *scriptRun) wantTickOpen(open bool) {
	r.Helper()
	code := 75
	if open {
		code = exitOK
	}
	r.want(code, "--table locks exec backup --skipped 75 "+leftoverTick+" -- true")
}

func TestExecReportsLeftover(t *testing.T) {
	for name, c := range map[string]struct {
		ending, flags string
		code          int
	}{
		"after the grace period":  {flags: "--grace 50ms", code: exitFailed},
		"ignored":                 {flags: "--grace 50ms --ignore-leftovers", code: exitOK},
		"soon after a failure":    {ending: "; exit 7", code: 7},
		"ignored after a failure": {ending: "; exit 7", flags: "--ignore-leftovers", code: 7},
	} {
		t.Run(name, func(t *testing.T) {
			if c.ending != "" {
				slow.SkipIfShort(t)
			}
			inBothModes(t, func(t *testing.T, terminal bool) {
				t.Helper()
				r := startScript(t, slowFilter+c.ending, scriptOptions{terminal: terminal, flags: leftoverTick + " " + c.flags})

				r.wantExit(c.code)
				r.wantWarning(fmt.Sprintf(`"bash" (PID %d)`, r.number("filter.pid")))
				if terminal {
					r.wantUntouched("filter")
				} else {
					r.wantDead("filter")
				}
				r.wantTickOpen(c.code != exitOK)
			})
		})
	}
}

func TestExecKillsDescendantsIfLeaseIsLostDuringWait(t *testing.T) {
	slow.SkipIfShort(t)
	inBothModes(t, func(t *testing.T, terminal bool) {
		t.Helper()
		r := startScript(t, slowFilter, scriptOptions{terminal: terminal, flags: "--ignore-leftovers --lease " + shortLease})
		r.until("the script's exit", func() bool { return r.state("job") == "" })
		r.loseLease()

		r.wantExit(exitFailed)
		r.wantDead("filter")
		r.wantWarning("ended as lost")
	})
}

func TestExecStopDuringWaitLeavesTickOpen(t *testing.T) {
	for name, c := range map[string]struct {
		terminal bool
		stop     func(*scriptRun)
	}{
		"signal":  {stop: func(r *scriptRun) { r.signal("solotick", syscall.SIGTERM) }},
		"request": {stop: func(r *scriptRun) { r.want(exitOK, "--table locks stop backup --yes") }},
		"Ctrl-C":  {terminal: true, stop: (*scriptRun).pressCtrlC},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "signal" {
				slow.SkipIfShort(t)
			}
			const script = "./worker upload & ./await upload.pid"
			r := startScript(t, script, scriptOptions{terminal: c.terminal, flags: leftoverTick + " --lease " + shortLease})
			r.until("the script's exit", func() bool { return r.state("job") == "" })
			r.want(exitOK, "--table locks status backup", "running")
			r.write("proceed", "")
			c.stop(r)

			r.wantExit(exitFailed)
			r.wantWarning("ended as stopped")
			r.wantFile("upload.saved", "\n")
			r.wantTickOpen(true)
		})
	}
}
