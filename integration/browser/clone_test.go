//go:build browser

package browser

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/solotick/solotick/internal/repo/workdir"
)

// freshClone copies the files that a clone would have, with any uncommitted changes.
func freshClone(t *testing.T) repository {
	t.Helper()
	list := exec.CommandContext(t.Context(), "git", "-C", "../..", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	names, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	r := repository{T: t, dir: workdir.Empty(t, "browser")}
	for name := range strings.SplitSeq(string(names), "\x00") {
		if text, err := os.ReadFile(filepath.Join("../..", name)); err == nil { // a file may be deleted, or a link to a directory
			r.save(name, string(text))
		}
	}
	return r
}

// replace changes every occurrence of a text in a file.
func (r repository) replace(name, old, replacement string) {
	r.Helper()
	text, err := os.ReadFile(filepath.Join(r.dir, name))
	if err != nil {
		r.Fatal(err)
	}
	r.save(name, strings.ReplaceAll(string(text), old, replacement))
}

func TestMakeUpShowsNoErrorInFreshClone(t *testing.T) {
	leaveUTC(t)
	r := freshClone(t)
	// Empty interpreters stand for a machine with Python and Node.js, but without their packages.
	r.save(".cache/bin/python3", "#!/bin/sh\nexit 1\n")
	r.save(".cache/bin/node", "#!/bin/sh\nexit 1\n")
	r.run("chmod", "-R", "+x", ".cache/bin")
	t.Setenv("PATH", filepath.Join(r.dir, ".cache/bin")+":"+os.Getenv("PATH"))
	address := freeAddress(t)
	r.replace("functions/shop/local.env", shopAddress, address)
	r.replace("solotick.flags", "go run ./functions/shop", "go run ./functions/shop "+shopFlags(address))
	url, _ := r.serve("make", "up", "ARGS=--listen 127.0.0.1:0")
	p := open(t)
	p.do(chromedp.Navigate(url))
	// The second tick comes after the observer's first check.
	p.until(`document.querySelectorAll("#order-sweeper .strip [data-end=done]").length >= 2 && [...document.querySelectorAll(".strip")].every((strip) => strip.querySelector("[data-end=done]"))`)
	p.screenshot("fresh-clone.png")
	const errors = `#broken, #trouble, #notes li, [data-end=failed], [data-end=warning], #lines [data-kind=trouble]`
	if shown := evaluate[[]string](p, `[...document.querySelectorAll("`+errors+`")].filter((part) => !part.hidden).map((part) => part.textContent)`); len(shown) > 0 {
		t.Errorf("the web UI shows errors: %q", shown)
	}
	setup := evaluate[string](p, `document.getElementById("needs-setup").innerText`)
	if !strings.Contains(setup, "pip install") || !strings.Contains(setup, "npm install") {
		t.Errorf("the web UI does not say what the other samples need: %q", setup)
	}

	p.press("#order-sweeper .toggle")
	p.checkTickTimes("#order-sweeper .ticks")
	p.checkNoErrors()
}
