//go:build verify

package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/contract/permission"
)

const (
	passed   = "passed"
	notTried = "not tried"
)

var steps = []string{"conformance", "fencing", "deploy", "ticks", "check", "cleanup"}

// errIncomplete means that nothing failed, but a required check could not run.
var errIncomplete = errors.New("a required check was not tried")

// result is a step's part of the report.
type result struct {
	status string
	took   time.Duration
	notes  []string
}

func statusOf(ctx context.Context, err error) string {
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return "timed out"
	case ctx.Err() != nil:
		return "interrupted"
	case errors.Is(err, errIncomplete):
		return "incomplete"
	case err != nil:
		return "failed"
	}
	return passed
}

// notef prints a line and adds it to the report. Never pass an error message: it can contain an
// account ID, an ARN or a user's name.
func (v *verification) notef(format string, args ...any) {
	note := fmt.Sprintf(format, args...)
	fmt.Println(note)
	v.running.notes = append(v.running.notes, note)
}

func (v *verification) resultOf(step string) *result {
	return cmp.Or(v.results[step], &result{status: notTried})
}

func (v *verification) passed() bool {
	return !slices.ContainsFunc(steps, func(step string) bool { return v.resultOf(step).status != passed })
}

func (v *verification) target() string {
	if v.isRehearsal() {
		return "rehearsal on a custom endpoint, not on AWS"
	}
	return "on AWS"
}

func (v *verification) printPlan() {
	fmt.Printf(`Verifying solotick in account %s, Region %s (%s).

This run creates and then deletes:
  - the stack %s, with 4 functions and 3 tables, and their roles, schedules,
    queues, log groups, alarms, parameters, event bus, topic and dashboard
  - 3 temporary tables and 3 one-time schedules

Estimate: 20 minutes and less than US$0.25. The fencing step sends at most %d transactions.
Cleanup also runs after a failure, after Ctrl-C, or after %s.

If the process is killed, run these commands and the one that the first step prints.
Ignore errors about missing tables. One-time schedules delete themselves.
`, *account, v.cfg.Region, v.target(), v.name, maxTransactions(), *timeout)
	v.printCommand(deleteStackCommand, v.name)
	v.printCommand(deleteTableCommand, v.name)
	v.printCommand(deleteTableCommand, permission.Scratch(v.name))
}

// printCommand prints an AWS CLI command for this run's Region, profile and endpoint.
func (v *verification) printCommand(command, resource string) {
	words := []string{command, resource, "--region", v.cfg.Region}
	if profile := os.Getenv("AWS_PROFILE"); profile != "" && os.Getenv("AWS_ACCESS_KEY_ID") == "" {
		words = append(words, "--profile", strconv.Quote(profile))
	}
	if v.isRehearsal() {
		words = append(words, "--endpoint-url", *v.cfg.BaseEndpoint)
	}
	fmt.Println("  " + strings.Join(words, " "))
}

func (v *verification) printReport() {
	fmt.Println("\n== Report (safe to paste into a bug report)")
	fmt.Printf("solotick %s, %s on %s, %s functions in %s\n\n", v.commit, runtime.Version(), runtime.GOOS, *arch, v.cfg.Region)

	for _, step := range steps {
		r := v.resultOf(step)
		if r.status == notTried {
			fmt.Printf("%s: %s\n", step, r.status)
			continue
		}
		fmt.Printf("%s: %s (%s)\n", step, r.status, r.took)
		for _, note := range r.notes {
			fmt.Println("  " + note)
		}
	}

	fmt.Println("\nThe layer was not tested. To test it, run `solotick install` and `solotick check --canary`.")
	if v.passed() {
		fmt.Printf("PASSED (%s).\n", v.target())
		return
	}
	fmt.Println(`In a bug report, also attach the failed step's errors and any "broken" lines, after you remove private data.`)
	fmt.Printf("NOT PASSED (%s). The errors appear before this report.\n", v.target())
}
