//go:build adoption

package adoption

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/readme"
)

const tutorial = "../../docs/first-function.md"

// TestTutorial follows the Python tutorial from an empty directory. Its local and deployed steps
// are independent, so they run in parallel.
func TestTutorial(t *testing.T) {
	a, bin := newAccount(t), t.TempDir()
	a.check(os.Symlink(a.cli, filepath.Join(bin, "solotick")))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Run("local", func(t *testing.T) {
		t.Parallel()
		a := startTutorial(t, a)
		a.follow("run", `{"exported": "`)
		a.saveTutorialFiles("long job/")
		a.follow("continue", "continued", `{"finished": true}`)
		a.follow("kill", strings.Split(readme.Block(t, tutorial, "output: kill"), "\n")...)
	})
	t.Run("deployed", func(t *testing.T) {
		t.Parallel()
		a := startTutorial(t, a)
		a.follow("deploy", " job ", "once per tick")
		a.follow("operate", "completed")
		for deadline := time.Now().Add(time.Minute); !strings.Contains(a.solotick(0, "history", "export"), "completed"); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				t.Fatal("the history lacks the completed tick")
			}
		}
		a.want(0, "run export --tick 2020-01-01T02:00:00Z --force --yes", "completed")

		a.saveTutorialFiles("long job/")
		a.followCommands(readme.Commands(t, tutorial, "deploy")[1:], " job ", "once per tick") // all but install
		a.want(0, "run export --tick 2020-01-02T02:00:00Z --force --yes", "completed")
	})
}

// startTutorial returns the account with a new directory, which has the tutorial's plain function.
func startTutorial(t *testing.T, shared account) account {
	t.Helper()
	a := account{t, shared.cfg, shared.cli, t.TempDir(), shared.lastTick}
	a.exec(a.dir, "bash", "-ec", readme.Block(t, tutorial, "commands: prepare"))
	a.dir = filepath.Join(a.dir, "export")
	a.saveTutorialFiles("")
	return a
}

// saveTutorialFiles writes the handler and the template whose labels have the prefix.
func (a account) saveTutorialFiles(prefix string) {
	a.Helper()
	for _, path := range []string{"src/app.py", "template.yaml"} {
		text := readme.Block(a, tutorial, "file: "+prefix+path)
		a.check(os.WriteFile(filepath.Join(a.dir, path), []byte(text+"\n"), 0o600))
	}
}

// follow runs a block of the tutorial's commands, and checks that their output contains every
// string in parts.
func (a account) follow(block string, parts ...string) {
	a.Helper()
	a.followCommands(readme.Commands(a, tutorial, block), parts...)
}

func (a account) followCommands(commands []string, parts ...string) {
	a.Helper()
	deploy, err := filepath.Abs("testdata/deploy")
	a.check(err)
	var all strings.Builder
	for _, command := range commands {
		args := []string{"bash", "-c", command}
		switch {
		case strings.HasPrefix(command, "solotick install"):
			args[2] += " --yes" // there is no terminal
		case strings.HasPrefix(command, "sam "):
			args = append([]string{deploy, "sam"}, args...)
		}
		cmd := exec.CommandContext(a.Context(), args[0], args[1:]...)
		cmd.Dir = a.dir
		if strings.HasPrefix(command, "solotick invoke") { // the reader has no external DynamoDB
			cmd.Env = append(cmd.Environ(), "DYNAMODB_ENDPOINT=")
		}
		out, err := cmd.CombinedOutput()
		a.Logf("$ %s\n%s", command, out)
		a.check(err)
		all.Write(out)
	}
	for _, part := range parts {
		if !strings.Contains(all.String(), part) {
			a.Errorf("the output of %q lacks %q", commands, part)
		}
	}
}
