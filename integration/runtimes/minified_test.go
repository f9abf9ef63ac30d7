//go:build runtimes

package runtimes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// bundle keeps large dependencies out, because the check for a dropped result skips a large minified file.
const bundle = `esbuild "$1" --bundle --platform=node --format=esm --external:pg --external:@aws-sdk/* --log-level=error`

// builds has shell commands that print the build of the ES module "$1".
var builds = map[string]string{
	"esbuild":            bundle,
	"minifying esbuild":  bundle + " --minify",
	"terser":             `terser "$1" --module --compress --mangle`,
	"esbuild and terser": bundle + " | terser --module --compress passes=2 --mangle",
}

// build writes the output of one of the builds to a file.
func (j *clientJob) build(command, source, output string) {
	j.Helper()
	cmd := exec.CommandContext(j.Context(), "/bin/sh", "-c", command, "sh", source)
	cmd.Env = []string{"PATH=" + bundlers() + ":" + filepath.Dir(j.language.interpreter)}
	cmd.Stderr = j.Output()

	code, err := cmd.Output()
	j.must(err)
	j.must(os.WriteFile(output, code, 0o600))
}

// nodeSamples has a test for each sample's handler, which is then the module "built".
var nodeSamples = map[string]func(j *clientJob){
	"app":        sendsMails(10), // the manual's sample
	"concurrent": sendsMails(2, "USERS=a,b"),
	"tenants":    sendsMails(12, "USER_POOLS=eu_a,eu_b"),
	"tokens":     sendsMails(6, "USER_POOL=eu_a"),
	"scan": func(j *clientJob) {
		j.must(locktest.CreateTable(j.Context(), j.Client(), "users", "id", ""))
		j.must(j.Put("users", map[string]types.AttributeValue{
			"id": &types.AttributeValueMemberS{Value: "ada"}, "optIn": &types.AttributeValueMemberBOOL{Value: true},
		}))
		sendsMails(1)(j)
	},
	"daily": func(j *clientJob) {
		j.spec.FinishWithin = time.Hour
		j.tick = time.Date(2025, 6, 1, 22, 30, 0, 0, time.UTC) // just after midnight in Berlin
		sendsMails(1, "FIRST_DAY=2025-06-01")(j)
	},
	"postgres": func(j *clientJob) {
		recipe, err := os.ReadFile(filepath.Join(j.project, "postgres.mjs"))
		j.must(err)
		db, variable := j.billingDatabase(string(recipe))
		j.expect("built", []string{variable}, singleton.Completed)

		var rows int
		j.must(db.QueryRowContext(j.Context(), "SELECT count(*) FROM statements").Scan(&rows))
		if rows != 250 {
			j.Errorf("got %d statements, want 250", rows)
		}
	},
}

func sendsMails(users int, env ...string) func(*clientJob) {
	return func(j *clientJob) {
		s := &services{pages: 2, users: 3}
		j.expect("built", append(j.startServices(s), env...), singleton.Completed)
		j.checkMails(s, users)
	}
}

func TestNodeSamplesRunAfterMinifiers(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("../../examples/node/*.mjs")
	for _, file := range files {
		if name := strings.TrimSuffix(filepath.Base(file), ".mjs"); nodeSamples[name] == nil && name != "mail" {
			t.Errorf("add %s to nodeSamples", name)
		}
	}

	for sample, test := range nodeSamples {
		for name, command := range builds {
			t.Run(sample+"/"+name, func(t *testing.T) {
				t.Parallel()
				j := newReminderJob(t)
				j.build(command, filepath.Join(j.project, sample+".mjs"), filepath.Join(j.project, "built.mjs"))
				test(j)
			})
		}
	}
}

func TestMinifiersCreateNoDroppedLoopResult(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{"esbuild": `esbuild "$1" --minify --log-level=error`, "terser": `terser "$1" --toplevel --compress --mangle`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newClientJob(t, sdks(t)[1])
			built := filepath.Join(t.TempDir(), "built.cjs")
			j.build(command, "testdata/dropped.cjs", built)

			cmd := exec.CommandContext(t.Context(), j.language.interpreter, built, "1", "minified")
			cmd.Env = j.layer
			if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "endsWithLoop") {
				t.Errorf("%v\n%.5000s", err, out)
			}
		})
	}
}
