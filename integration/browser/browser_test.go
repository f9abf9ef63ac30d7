//go:build browser

// Package browser tests the local web UI in Chromium. Run it with `make test-browser`.
package browser

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/project"
)

// stepTimeout is the timeout per step. It is generous so that tests pass under load.
const stepTimeout = 40 * time.Second

// shopAddress is the address of the shop in the repository's files.
const shopAddress = "127.0.0.1:7071"

// freeAddress returns an address for the shop, so that the tests also pass while `make up` is running.
func freeAddress(t *testing.T) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// shopFlags makes the shop listen on a result of freeAddress.
func shopFlags(address string) string { return "--port " + strings.TrimPrefix(address, "127.0.0.1:") }

// build compiles a command of the root module, and returns its path.
func build(t *testing.T, pkg string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), filepath.Base(pkg))
	if output, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, pkg).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return path
}

// loadSamples returns the options of `make up` for the given jobs. The working directory must be the repository.
func loadSamples(t *testing.T, jobs project.Options, speed float64) playground.Options {
	t.Helper()
	address := freeAddress(t)
	variables, err := os.ReadFile("functions/shop/local.env")
	if err != nil {
		t.Fatal(err)
	}
	files := repository{T: t, dir: t.TempDir()}
	files.save("local.env", strings.ReplaceAll(string(variables), shopAddress, address))

	jobs.Schemas = []string{"./functions/orders/tables.json"}
	jobs.EnvFiles = []string{filepath.Join(files.dir, "local.env")}
	jobs.Lease = 5 * time.Second
	samples, err := project.Load(t.Context(), jobs)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = samples.Close() })

	shop := build(t, "./functions/shop") // built first, because the jobs wait only briefly for it
	return playground.Options{
		Project: *samples, Listen: "127.0.0.1:0", Speed: speed,
		Network: endpoint.Network{Slow: 400 * time.Millisecond, Page: 5}, With: []string{shop + " " + shopFlags(address)},
	}
}

// startSamples starts three sample jobs, like `make up`, and returns the web UI's URL.
func startSamples(t *testing.T, speed float64) string {
	t.Helper()
	t.Chdir("../..") // the sample jobs are in the root module
	jobs := project.Options{Packages: []string{"./functions/cache-refresh", "./functions/nightly-report", "./functions/order-sweeper"}}
	url, _ := runPlayground(t, loadSamples(t, jobs, speed))
	return url
}

// runPlayground returns the web UI's URL, and a function that stops the playground like Ctrl-C.
func runPlayground(t *testing.T, o playground.Options) (url string, stop func()) {
	t.Helper()
	out, in := io.Pipe()
	o.Out = in
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		err := playground.Run(ctx, o)
		in.CloseWithError(errors.Join(err, io.EOF))
		ended <- err
	}()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)

	output := make([]byte, 200)
	n, err := out.Read(output)
	if err != nil {
		t.Fatal(err)
	}
	go io.Copy(io.Discard, out) // exits when Run returns
	_, url, _ = strings.Cut(string(output[:n]), "http://")
	url, _, _ = strings.Cut(url, "\n")
	return "http://" + url, stop
}

// tab is a browser tab that records console errors and external requests.
type tab struct {
	*testing.T
	ctx context.Context

	mu       sync.Mutex
	problems []string
}

// open starts a new browser. Set CHROMIUM to use a binary that is not on the PATH.
func open(t *testing.T) *tab {
	t.Helper()
	browser := os.Getenv("CHROMIUM")
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil && browser == "" {
			browser = path
		}
	}
	if browser == "" {
		t.Fatal("Chromium not found: install the chromium package or set CHROMIUM to its path")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(browser), chromedp.DisableGPU, chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true))
	if os.Geteuid() == 0 { // Chromium's sandbox does not run as root
		options = append(options, chromedp.NoSandbox)
	}
	started, end := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(end)
	ctx, closeTab := chromedp.NewContext(started)
	t.Cleanup(closeTab)
	p := &tab{T: t, ctx: ctx}
	chromedp.ListenTarget(ctx, p.watch)
	if err := chromedp.Run(ctx, log.Enable(), network.Enable()); err != nil {
		t.Fatal(err)
	}
	p.setViewport(1440, 900, "light")
	return p
}

// watch records console errors and non-local requests.
func (p *tab) watch(event any) {
	problem := ""
	switch e := event.(type) {
	case *log.EventEntryAdded:
		rejectedAction := strings.HasSuffix(e.Entry.URL, "/do") && strings.Contains(e.Entry.Text, "409")
		if e.Entry.Level == log.LevelError && !rejectedAction {
			problem = "console error: " + e.Entry.Text + " " + e.Entry.URL
		}
	case *runtime.EventExceptionThrown:
		problem = "an exception: " + e.ExceptionDetails.Text
	case *network.EventRequestWillBeSent:
		if url := e.Request.URL; !strings.HasPrefix(url, "data:") && !strings.HasPrefix(url, "http://127.0.0.1:") && !strings.HasPrefix(url, "http://localhost:") {
			problem = "a request to " + url
		}
	}
	if problem != "" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.problems = append(p.problems, problem)
	}
}

// checkNoErrors fails the test if watch recorded anything since the last call.
func (p *tab) checkNoErrors() {
	p.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range p.problems {
		p.Error(problem)
	}
	p.problems = nil
}

func (p *tab) do(steps ...chromedp.Action) {
	p.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, stepTimeout)
	defer cancel()
	if err := chromedp.Run(ctx, steps...); err != nil {
		p.screenshot("failed.png")
		p.Fatal(err)
	}
}

func (p *tab) click(selector string) {
	p.Helper()
	p.until(`document.querySelector('` + selector + `')?.checkVisibility({ visibilityProperty: true })`)
	p.do(chromedp.Click(selector, chromedp.ByQuery))
}

// press is like click, for a button that exists only during a short run. It needs one request to the
// browser, whereas a mouse click needs several and can come too late on a busy machine.
func (p *tab) press(selector string) {
	p.Helper()
	p.until(`((button) => button?.checkVisibility({ visibilityProperty: true }) && (button.click(), true))(document.querySelector('` + selector + `'))`)
}

// until waits for an expression to be true in the page.
func (p *tab) until(expression string) {
	p.Helper()
	for end := time.Now().Add(stepTimeout); !evaluate[bool](p, "Boolean("+expression+")"); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			p.screenshot("failed.png")
			p.Fatalf("waited %s for %s", stepTimeout, expression)
		}
	}
}

func evaluate[T any](p *tab, expression string) T {
	p.Helper()
	var value T
	if err := chromedp.Run(p.ctx, chromedp.Evaluate(expression, &value)); err != nil {
		p.Fatalf("%s: %v", expression, err)
	}
	return value
}

// setViewport sets the viewport size and the preferred color scheme.
func (p *tab) setViewport(width, height int64, scheme string, options ...chromedp.EmulateViewportOption) {
	p.Helper()
	p.do(chromedp.EmulateViewport(width, height, options...),
		emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}))
}

// inBothWidths checks that the page fits a narrow and a wide screen, and takes a screenshot of each.
func (p *tab) inBothWidths(name string) {
	p.Helper()
	for _, width := range []int64{390, 1440} {
		p.setViewport(width, 900, "light")
		p.until(fmt.Sprintf(`innerWidth === %d && document.documentElement.scrollWidth <= innerWidth`, width))
		p.screenshot(fmt.Sprintf("%s-%d.png", name, width))
	}
}

// checkRejected clicks a button, and waits for a message beside it.
func (p *tab) checkRejected(button, message string) {
	p.Helper()
	evaluate[bool](p, `trouble.hidden = true`)
	p.click(button)
	p.until(fmt.Sprintf(`!trouble.hidden && trouble.textContent.includes(%q)`, message))
	p.until(`((a, b) => Math.max(a.top - b.bottom, b.top - a.bottom, a.left - b.right, b.left - a.right) < 20)(
		trouble.getBoundingClientRect(), document.querySelector('` + button + `').getBoundingClientRect())`)
}

// setTimeZone sets the browser's time zone.
func (p *tab) setTimeZone(zone string) {
	p.Helper()
	p.do(emulation.SetTimezoneOverride(zone))
}

// screens is the directory for screenshots. It is absolute because tests change directory.
var screens, _ = filepath.Abs("../../build/screens")

// screenshot saves a screenshot. The file extension selects the format.
func (p *tab) screenshot(name string) {
	p.Helper()
	format := page.CaptureScreenshotFormat(strings.TrimPrefix(filepath.Ext(name), "."))
	var shot []byte
	err := chromedp.Run(p.ctx, chromedp.ActionFunc(func(ctx context.Context) (err error) {
		shot, err = page.CaptureScreenshot().WithFormat(format).Do(ctx)
		return err
	}))
	if err == nil {
		err = errors.Join(os.MkdirAll(screens, 0o755), os.WriteFile(filepath.Join(screens, name), shot, 0o644))
	}
	if err != nil {
		p.Error(err)
	}
}
