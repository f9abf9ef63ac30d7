//go:build runtimes

package runtimes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// These tests follow "Emergency bypass" in docs/repairs.md.
const (
	brokenTable = "SOLOTICK_LOCK_TABLE=missing"
	noTable     = "SOLOTICK_LOCK_TABLE=" // as with the installation
	samLocal    = "AWS_SAM_LOCAL=true"
	longJob     = `SOLOTICK_SPEC={"finishWithin": "1h"}`
)

func (r *rie) wantError(text string) {
	r.Helper()
	if reply := r.send(tick(1, "work")); reply.PID != 0 || !strings.Contains(string(reply.body), text) {
		r.Errorf("got %s, want an error with %q", reply.body, text)
	}
}

// wantUnlocked checks that the handler runs even for a repeated tick.
func (r *rie) wantUnlocked() {
	r.Helper()
	for range 2 {
		if reply := r.want(r.send(tick(1, "work")), ""); reply.PID == 0 {
			r.Errorf("got %s, want the handler's response", reply.body)
		}
	}
}

func TestBypassOfWrapper(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const handler = "import os\ndef handler(event, context):\n    return {'PID': os.getpid()}\n"
	if err := os.WriteFile(filepath.Join(dir, "job.py"), []byte(handler), 0o600); err != nil {
		t.Fatal(err)
	}
	runtime := append(strings.Fields(os.Getenv("RUNTIME_PYTHON")), "job.handler")
	wrapped := append([]string{built.wrapper}, runtime...)
	startRIE(t, dir, time.Minute, wrapped, brokenTable).wantError("missing")
	startRIE(t, dir, time.Minute, runtime, brokenTable, longJob, "SOLOTICK_FENCE=dynamodb").wantUnlocked()
	startRIE(t, dir, time.Minute, wrapped, noTable, samLocal).wantUnlocked()
}

func TestBypassOfWrap(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := []string{self, wrapArgument}
	startRIE(t, t.TempDir(), time.Minute, command, brokenTable).wantError("missing")
	startRIE(t, t.TempDir(), time.Minute, command, noTable, samLocal, longJob).wantUnlocked()
}

func TestBypassBreaksClient(t *testing.T) {
	for _, c := range []struct{ runtime, file, code, client, installed string }{
		{"RUNTIME_PYTHON", "job.py", "import solotick\ndef handler(event, context):\n    solotick.current()\n", "python/solotick", "solotick"},
		{"RUNTIME_NODEJS", "job.mjs", `import { current } from "solotick"; export const handler = async () => { await current(); };`, "node", "node_modules/solotick"},
	} {
		t.Run(c.file, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, c.file), []byte(c.code), 0o600); err != nil {
				t.Fatal(err)
			}
			start := func() *rie {
				return startRIE(t, dir, time.Minute, append(strings.Fields(os.Getenv(c.runtime)), "job.handler"), longJob, "LAMBDA_TASK_ROOT="+dir)
			}
			withoutLayer := start()
			withoutLayer.wantError("'solotick'")
			withoutLayer.must(os.CopyFS(filepath.Join(dir, c.installed), os.DirFS("../../clients/"+c.client)))
			start().wantError("SOLOTICK_RUN is not set")
		})
	}
}
