//go:build browser

package browser

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// reminder is the source of a job in a user's project.
const reminder = `// Command reminder writes to the customers whose invoices have fallen due.
package main

import (
	"context"
	"log/slog"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	solotick.Start(job.Spec{Name: "reminder", Schedule: "rate(1 hour)", TimeZone: "Asia/Kolkata"}, remind)
}

func remind(ctx context.Context, run *solotick.Run) error {
	slog.InfoContext(ctx, "the first text")
	return nil
}
`

// repository is a temporary Go module with a solotick binary to run it.
type repository struct {
	*testing.T
	dir, command string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	r := repository{t, t.TempDir(), filepath.Join(t.TempDir(), "solotick")}
	checkout, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(checkout, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	r.save("go.sum", string(sums))
	r.save("go.mod", fmt.Sprintf("module example.com/acme\n\ngo 1.26\n\nrequire github.com/solotick/solotick v0.0.0\n\nreplace github.com/solotick/solotick => %s\n", checkout))
	r.save("reminder/main.go", reminder)
	r.run("go", "mod", "tidy")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", r.command, "./cmd/solotick")
	build.Dir = checkout
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return r
}

func (r repository) save(name, text string) {
	r.Helper()
	path := filepath.Join(r.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		r.Fatal(err)
	}
}

func (r repository) run(name string, args ...string) {
	r.Helper()
	cmd := exec.CommandContext(r.Context(), name, args...)
	cmd.Dir = r.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("%s %s: %v: %s", name, args, err, output)
	}
}

// up starts `solotick up` and returns the web UI's URL and a stop function.
func (r repository) up(listen string) (url string, stop func()) {
	r.Helper()
	return r.serve(r.command, "up", "--listen", listen)
}

// serve is like up, for any command that starts `solotick up`.
func (r repository) serve(name string, args ...string) (url string, stop func()) {
	r.Helper()
	cmd := exec.CommandContext(context.WithoutCancel(r.Context()), name, args...) // stop ends it
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Dir, cmd.Stderr = r.dir, r.Output()
	cmd.Env = append(os.Environ(), "AWS_EC2_METADATA_DISABLED=true", "XDG_CACHE_HOME="+filepath.Join(r.dir, ".cache"), "GOCACHE="+goCache(r.T))
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		r.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for url == "" && lines.Scan() {
		if _, after, found := strings.Cut(lines.Text(), "http://"); found {
			url = "http://" + strings.Fields(after)[0]
		}
	}
	if url == "" {
		r.Fatal("solotick up printed no address")
	}
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _ = io.Copy(r.Output(), out)
	}()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // like Ctrl-C, which also reaches the children of make
		<-read
		_ = cmd.Wait()
	}
	r.Cleanup(stop)
	return url, stop
}

// goCache returns the Go build cache directory.
func goCache(t *testing.T) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(output))
}

// One tab stays open through edits, a build error and a restart.
func TestUIFollowsEditsAndRestart(t *testing.T) {
	r, p := newRepository(t), open(t)
	url, stop := r.up("127.0.0.1:0")
	p.do(chromedp.Navigate(url))
	p.click("#reminder .last")
	logged := func(text string) string {
		return fmt.Sprintf(`[...document.querySelectorAll("#run .output li")].some((line) => line.textContent.includes(%q))`, text)
	}
	p.until(logged("the first text"))

	r.save("reminder/main.go", strings.Replace(reminder, "the first text", "the second text", 1))
	p.until(`[...document.querySelectorAll("#lines li")].some((line) => line.textContent.includes("rebuilt"))`)
	p.click("#reminder [data-do=deliver]")
	p.until(logged("the second text"))
	if evaluate[bool](p, logged("the first text")) {
		t.Error("the panel shows log lines from another run")
	}

	r.save("reminder/main.go", strings.Replace(reminder, "return nil", "return undefinedName", 1))
	p.until(`!document.getElementById("broken").hidden && document.querySelector("#broken pre").textContent.includes("undefined: undefinedName")`)
	before := evaluate[string](p, `document.querySelector("#run .facts").textContent`)
	p.click("#reminder [data-do=deliver]")
	p.until(fmt.Sprintf(`document.querySelector("#run .facts").textContent && document.querySelector("#run .facts").textContent !== %q && %s`, before, logged("the second text")))
	p.screenshot("broken.png")

	r.save("reminder/main.go", strings.Replace(reminder, "the first text", "fixed", 1))
	p.until(`document.getElementById("broken").hidden`)
	p.click("#reminder [data-do=deliver]")
	p.until(logged("fixed"))
	p.checkNoErrors()

	stop()
	p.until(`document.querySelector(".lost")`)
	// A scheduled tick has whole seconds. Within the second of the last manual tick, the first tick
	// after the restart would be the older tick, and the job would skip it.
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	if again, _ := r.up(strings.TrimPrefix(url, "http://")); again != url {
		t.Fatalf("URL after restart = %s, want %s", again, url)
	}
	p.until(`!document.querySelector(".lost")`)
	p.until(logged("fixed")) // logged by the first run after the restart
}
