package playground

import (
	"bufio"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
)

// A job may fail at each tick, and is told of when that is news.
func TestAFailureIsToldOnce(t *testing.T) {
	p := &Playground{URL: "http://127.0.0.1:7070", news: make(chan Message, 1)}
	p.current.Store(newJobs([]project.Function{{Spec: spec}}))
	const more = " (more: http://127.0.0.1:7070/#run/acme.stock/27a6c721)"
	for i, step := range []struct{ outcome, why, want string }{
		{"completed", "", ""},
		{"failed", "order 17 has no price\nand more", "failed at its tick of 2026-12-01 02:00 UTC: order 17 has no price" + more},
		{"failed", "order 18 has no price", ""},
		{"skipped", "It was skipped.", ""},
		{"exited", "Its process\x1b[2J ended.", `failed at its tick of 2026-12-01 02:00 UTC: Its process\x1b[2J ended` + more},
		{"failed", "order 17 has no price", ""},
		{"saved", "", ""},
		{"failed", "order 17 has no price", "failed at its tick of 2026-12-01 02:00 UTC: order 17 has no price" + more},
		{"saved", "", ""},
		{"completed", "", "works again"},
		{"saved", "", ""},
		{"returned", "", ""},
		{"failed", "a", "failed at its tick of 2026-12-01 02:00 UTC: a" + more},
		{"failed", "b", "failed at its tick of 2026-12-01 02:00 UTC: b" + more},
		{"failed", "c", "failed at its tick of 2026-12-01 02:00 UTC: c" + more},
		{"failed", "d", "failed at its tick of 2026-12-01 02:00 UTC: d" + more},
		{"failed", "e", "failed at its tick of 2026-12-01 02:00 UTC: e" + more},
		{"failed", "f", ""}, // and so on, at each tick
	} {
		if step.outcome == "saved" {
			p.failures.forget(spec.Name)
			continue
		}
		p.observeEnd(board.Run{Job: spec.Name, Name: "27a6c721", Tick: 1796090400000, Outcome: step.outcome, Why: step.why}, step.outcome == "failed" || step.outcome == "exited")
		var told Message
		select {
		case told = <-p.news:
		default:
		}
		if told.Text != step.want {
			t.Errorf("step %d, %s: told was %q, expected %q", i, step.outcome, told.Text, step.want)
		}
	}
}

func TestAFailureIsPrinted(t *testing.T) {
	o := acme(t)
	o.Functions[0].Bootstrap = filepath.Join(t.TempDir(), "bootstrap")
	if err := os.WriteFile(o.Functions[0].Bootstrap, []byte("#!/bin/sh\necho no such table\nexit 3\n"), 0o755); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	out, in := io.Pipe()
	o.Out, o.Format = in, Lines
	ctx, stop := context.WithTimeout(t.Context(), time.Minute) // far above what it takes
	defer stop()
	ended := make(chan error, 1)
	go func() {
		ended <- Run(ctx, o)
		_ = in.Close()
	}()
	printed := false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if line := lines.Text(); strings.HasPrefix(line, "failed: acme.stock failed: ") && strings.Contains(line, "no such table (more: http://127.0.0.1:") {
			printed = true
			stop()
		}
	}
	if err := <-ended; err != nil || !printed {
		t.Errorf("printed: %v, %v", printed, err)
	}
}
