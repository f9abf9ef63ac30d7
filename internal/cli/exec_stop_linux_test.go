package cli

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/slow"
)

const (
	exitSIGKILL = 128 + int(syscall.SIGKILL)
	exitSIGTERM = 128 + int(syscall.SIGTERM)
)

// startFamily starts a script with every kind of descendant, among processes that must be spared.
func startFamily(t *testing.T, terminal bool, flags string) (r *scriptRun, descendants, others []string) {
	t.Helper()
	const script = `setsid ./worker daemon &
timeout 1h ./worker grouped &
env -i PATH="$PATH" ./worker bare &
(./worker orphan &)
(timeout 1h env -i PATH="$PATH" ./worker distant &)
./worker suspended &
./worker child; echo done`
	const line = `(./await job.pid; ./solotick --table locks exec other -- ./worker other) &
(./await job.pid; ./worker upstream) | run bash -c 'exec "$@" 3> >(./worker logger)' - | (./await job.pid; ./worker downstream)`
	descendants = strings.Fields("grouped bare orphan distant suspended child")
	others = strings.Fields("daemon other upstream logger downstream shell")

	r = startScript(t, script, scriptOptions{terminal: terminal, flags: flags, line: line})
	for _, name := range slices.Concat(descendants, others) {
		r.await(name + ".pid")
	}
	return r, descendants, others
}

func TestExecStopReachesOnlyDescendants(t *testing.T) {
	inBothModes(t, func(t *testing.T, terminal bool) {
		t.Helper()
		r, descendants, others := startFamily(t, terminal, "")
		r.signal("suspended", syscall.SIGSTOP)
		r.signal("solotick", syscall.SIGTERM)
		for _, name := range descendants {
			r.await(name + ".signals")
		}
		r.want(exitOK, "--table locks status backup", "running")
		r.write("proceed", "")

		r.wantExit(exitSIGTERM)
		for _, name := range descendants {
			r.wantFile(name+".saved", "\n")
		}
		r.wantFile("child.signals", "TERM\n")
		r.wantDead(descendants...)
		r.wantUntouched(others...)
	})
}

func TestExecLostLeaseKillsOnlyDescendants(t *testing.T) {
	slow.SkipIfShort(t)
	inBothModes(t, func(t *testing.T, terminal bool) {
		t.Helper()
		r, descendants, others := startFamily(t, terminal, "--lease "+shortLease)
		r.loseLease()

		r.wantExit(exitSIGKILL)
		r.wantFile("child.signals", "")
		r.wantDead(descendants...)
		r.wantUntouched(others...)
	})
}

func TestExecStopRequestKillsChildInTerminal(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, "./worker child; echo done", scriptOptions{terminal: true, flags: "--grace 200ms --lease " + shortLease})
	r.await("child.pid")
	r.want(exitOK, "--table locks stop backup --yes")

	r.wantExit(exitSIGTERM)
	r.wantDead("child")
}

func TestExecKillsChildrenThatForkDuringKill(t *testing.T) {
	slow.SkipIfShort(t)
	const script = `trap '' TERM; for i in {1..300}; do env -i sleep 120 & echo $! >$i.pid; done; wait`
	r := startScript(t, script, scriptOptions{terminal: true, flags: "--grace 1ms", line: "run | cat; echo >closed"})
	r.await("5.pid")
	r.signal("solotick", syscall.SIGTERM)

	r.wantExit(exitSIGKILL)
	r.await("closed") // a survivor would keep the pipe open
}

func TestExecCtrlCSendsOneSignalToEachProcess(t *testing.T) {
	const script = "./worker ignoring & set -m; ./worker grouped & set +m; ./worker child; exit 3"
	r := startScript(t, "trap : INT; "+script, scriptOptions{terminal: true})
	r.await("ignoring.pid", "grouped.pid", "child.pid")
	r.pressCtrlC()
	r.await("child.signals")
	r.write("proceed", "")

	r.wantExit(3)
	r.wantFile("ignoring.signals", "TERM\n")
	r.wantFile("grouped.signals", "TERM\n")
	r.wantFile("child.signals", "INT\n")
	r.wantFile("child.saved", "\n")
}

func TestExecCtrlCSparesHelpersOfCleanup(t *testing.T) {
	slow.SkipIfShort(t)
	const script = `exec > >(tee -i log) 2>&1
./worker tunnel >/dev/null 2>&1 &
trap 'sleep .3; echo cleaning; ./await proceed; exit 1' INT TERM
./await log; sh -c 'echo >ready; exec sleep 120'`
	r := startScript(t, script, scriptOptions{terminal: true})
	r.await("tunnel.pid", "ready")
	r.pressCtrlC()

	r.until("the cleanup's output", func() bool { return r.read("log") != "" || r.state("job") == "" })
	r.wantFile("log", "cleaning\n")
	r.wantUntouched("tunnel")
	r.write("proceed", "")

	r.wantExit(1)
	r.wantFile("tunnel.signals", "TERM\n")
}

// A background job's children also ignore SIGINT, but they start after its SIGTERM and must not get another.
func TestExecCtrlCLetsBackgroundJobCleanUp(t *testing.T) {
	slow.SkipIfShort(t)
	const script = `sh -c "trap 'sleep .3 && echo >saved; exit' TERM; echo >armed; ./await never" &
exec sh -c 'echo >ready; exec sleep 120'`
	r := startScript(t, script, scriptOptions{terminal: true})
	r.await("armed", "ready")
	r.pressCtrlC()

	r.wantExit(exitInterrupt)
	r.wantFile("saved", "\n")
}

func TestExecCtrlCStopsChildrenOfCommandThatDiesFirst(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, "./worker child & exec sh -c 'echo >ready; exec sleep 120'", scriptOptions{terminal: true})
	r.await("child.pid", "ready")
	r.write("proceed", "")
	r.pressCtrlC()

	r.wantExit(exitInterrupt)
	r.wantFile("child.saved", "\n")
}

func TestExecSendsSIGTERMHalfwayAfterSIGINTToSolotickAlone(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, "./worker ignoring & ./worker child; echo done", scriptOptions{terminal: true, flags: "--grace 4s"})
	r.await("ignoring.pid", "child.pid")
	began := time.Now()
	r.signal("solotick", syscall.SIGINT)

	r.await("child.signals")
	if waited := time.Since(began); waited < 2*time.Second {
		t.Errorf("SIGTERM after %s, before half of the grace period", waited)
	}
	r.write("proceed", "")

	r.wantExit(exitSIGTERM)
	r.wantFile("child.signals", "TERM\n")
	r.wantFile("ignoring.signals", "TERM\n")
}

func TestExecCountsRepeatedSIGTERMOnce(t *testing.T) {
	r := startScript(t, "./worker child; echo done", scriptOptions{})
	r.await("child.pid")
	r.signal("solotick", syscall.SIGTERM)
	time.Sleep(repeatWindow / 20) // the kernel merges simultaneous signals
	r.signal("solotick", syscall.SIGTERM)
	r.write("proceed", "")

	r.wantExit(exitSIGTERM)
	r.wantFile("child.signals", "TERM\n")
	r.wantFile("child.saved", "\n")
	r.want(exitOK, "--table locks status backup", "idle")
}

func TestExecExitsAfterDeliberateSecondCtrlC(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, "exec ./worker child", scriptOptions{terminal: true})
	r.await("child.pid")
	r.until("solotick's exit", func() bool {
		r.pressCtrlC()
		time.Sleep(repeatWindow / 4)
		return r.state("solotick") == ""
	})

	r.wantExit(exitInterrupt)
	r.until("the command's exit", func() bool { return r.state("child") == "" })
}

// Without a trap, Ctrl-C kills a shell that has forked but is not waiting yet. Its child would then be
// a new orphan without an environment, which solotick can miss.
const nestedExec = `trap : INT; ./solotick --table locks exec inner --grace 10m -- bash -c 'trap : INT
	echo $PPID >inner.pid; (set -m; ./worker orphan &); env -i PATH="$PATH" ./worker child; echo done'; echo done`

func TestNestedExecPassesOnSIGTERM(t *testing.T) {
	slow.SkipIfShort(t)
	inBothModes(t, func(t *testing.T, terminal bool) {
		t.Helper()
		r := startScript(t, nestedExec, scriptOptions{terminal: terminal})
		r.await("orphan.pid", "child.pid")
		r.signal("solotick", syscall.SIGTERM)
		r.await("orphan.signals", "child.signals")
		r.write("proceed", "")

		r.wantExit(exitSIGTERM)
		r.wantFile("orphan.signals", "TERM\n")
		r.wantFile("child.signals", "TERM\n")
		r.want(exitOK, "--table locks status inner", "idle")
	})
}

func TestNestedExecSurvivesSIGTERMAfterCtrlC(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, nestedExec, scriptOptions{terminal: true, flags: "--grace 5s"})
	r.await("orphan.pid", "child.pid")
	r.pressCtrlC()
	r.until("the outer SIGTERM", func() bool { return r.state("job") == "" })
	r.write("proceed", "")

	r.wantExit(exitSIGTERM)
	r.wantFile("child.signals", "INT\n")
	r.wantFile("orphan.signals", "TERM\n")
	r.want(exitOK, "--table locks status inner", "idle")
}

func TestExecLostLeaseKillsNestedRunAfterCtrlC(t *testing.T) {
	slow.SkipIfShort(t)
	r := startScript(t, nestedExec, scriptOptions{terminal: true, flags: "--lease " + shortLease})
	r.await("orphan.pid", "child.pid")
	r.pressCtrlC()
	r.await("child.signals")
	r.loseLease()

	r.wantExit(exitSIGKILL)
	r.wantDead("inner", "orphan", "child")
}
