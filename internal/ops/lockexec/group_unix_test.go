//go:build unix

package lockexec

import (
	"bufio"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
)

func TestParseGroupReturnsLiveMembers(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		listing := ""
		var want []process
		for pid := range rapid.IntRange(0, 8).Draw(t, "processes") {
			p := process{
				identity: identity{pid: pid}, parent: rapid.IntRange(0, 99999).Draw(t, "parent"), group: rapid.IntRange(6, 8).Draw(t, "group"),
				name: rapid.StringMatching(`[a-zSZ1é][a-zSZ1 ()]*[a-z]`).Draw(t, "name"),
			}
			state := rapid.SampledFrom([]string{"S", "Ss", "R+", "T", "Z", "Z+"}).Draw(t, "state")
			directory := rapid.SampledFrom([]string{"", "/bin/", "/My Apps/"}).Draw(t, "directory")

			listing += fmt.Sprintf("%5d %5d %5d %-4s %s%s\n", p.pid, p.parent, p.group, state, directory, p.name)
			listing += rapid.SampledFrom([]string{"", "\n", "1 2\n", "rest of a name\n"}).Draw(t, "noise")
			if p.group == 7 && state[0] != 'Z' {
				want = append(want, p)
			}
		}

		if got := parseGroup(listing, 7); !slices.Equal(got, want) {
			t.Errorf("got %#v, want %#v", got, want)
		}
	})
}

// groupAfterExit runs a script in a new group, and returns the group's tree and the script's first line.
func groupAfterExit(t *testing.T, script string) (*groupTree, string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	tree := &groupTree{command: cmd.Process, ownGroup: true}
	t.Cleanup(func() { tree.kill() })

	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	return tree, strings.TrimSpace(line)
}

func awaitLeftovers(t *testing.T, tree tree, want ...string) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for got := tree.leftovers(); !slices.Equal(got, want); got = tree.leftovers() {
		if time.Now().After(deadline) {
			t.Fatalf("got the leftovers %q, want %q", got, want)
		}
		time.Sleep(pollInterval)
	}
}

func TestGroupTreeNamesLeftoverButNotOrphanedSleep(t *testing.T) {
	// GNU tail exits if its output is a closed pipe.
	tree, pid := groupAfterExit(t, "sleep 600 & tail -f /dev/null >/dev/null & echo $!")
	awaitLeftovers(t, tree, `"tail" (PID `+pid+")")
}

func TestGroupTreeKillsSleepThatKeepsFilterOpen(t *testing.T) {
	tree, _ := groupAfterExit(t, "(sleep 600 &) | cat & echo ready")
	awaitLeftovers(t, tree)
}
