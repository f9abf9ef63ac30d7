package singletontest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

// childVariable makes a test run the crash test whose output its parent process checks.
const childVariable = "SINGLETONTEST_CHILD"

// failingChild runs tests in a child process, and returns their output.
func failingChild(t *testing.T, pattern string) string {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run", pattern)
	child.Env = append(os.Environ(), childVariable+"=1")
	out, err := child.CombinedOutput()
	if err == nil {
		t.Fatalf("%s passed:\n%s", pattern, out)
	}
	return string(out)
}

// captures returns the first group of each match.
func captures(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

// crashUnprotectedCharge fails in the cases that repeat the handler.
func crashUnprotectedCharge(t *testing.T) Report {
	t.Helper()
	charges := map[int64]int{}
	program := func(*Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			charges[run.Tick.Unix()]++
			return run.Checkpoint(ctx, "charged")
		}
	}
	check := func(*World) error {
		for _, n := range charges {
			if n > 1 {
				return errors.New("charged twice")
			}
		}
		return nil
	}
	return CrashEverywhere(t, charge, program, check, Setup(func(*World) { clear(charges) }))
}

func TestCrashCasesAreAnnouncedAndRepeatAlone(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		t.Log(len(crashUnprotectedCharge(t).Points), "cases ran")
		return
	}

	out := failingChild(t, "^"+t.Name()+"$")
	beforeFaults, _, _ := strings.Cut(out, "/dies-before-1\n")
	announced := captures(`(?s)/without-tick\n.* (\d+) cases follow.* took \d`, beforeFaults)
	if ran := captures(`(\d+) cases ran`, out); ran == nil || !slices.Equal(announced, ran) {
		t.Errorf("announced %v cases before the first fault, and ran %v:\n%s", announced, ran, out)
	}

	failed := captures(`--- FAIL: \w+/(\S+)`, out)
	flags := captures(`pass -run '(.*)'`, out)
	if !slices.Contains(failed, "dies-after-4") || len(flags) != len(failed) {
		t.Fatalf("got the failures %q and the flags %q:\n%s", failed, flags, out)
	}

	for _, i := range []int{0, len(failed) - 1} {
		out := failingChild(t, flags[i])
		if ran := captures(`=== RUN +\w+/(\S+)`, out); !slices.Equal(ran, failed[i:i+1]) || !strings.Contains(out, "charged twice") {
			t.Errorf("-run %s ran %q, want only the failure of %s:\n%s", flags[i], ran, failed[i], out)
		}
	}
}

func TestFatalSetupStopsCrashTest(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		cases := 0
		setup := func(w *World) {
			cases++
			if cases > 3 {
				w.T.Fatal("the database has stopped")
			}
		}
		CrashEverywhere(t, charge, idleProgram, func(*World) error { return nil }, Setup(setup))
		fmt.Println("the test continues")
		return
	}

	out := failingChild(t, "^"+t.Name()+"$")
	if strings.Count(out, "the database has stopped") != 1 || strings.Contains(out, "the test continues") {
		t.Errorf("want one failure, which stops the test:\n%s", out)
	}
}

func TestReportOmitsCaseThatDidNotRun(t *testing.T) {
	if text := (Report{Job: "charge"}).String(); strings.Contains(text, withoutTick) {
		t.Error(text)
	}
}
