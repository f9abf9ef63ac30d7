// Package webui holds the web UI's files, and the views of a job that both of its servers send:
// `solotick up` for local jobs, and `solotick ui` for deployed jobs.
package webui

import (
	"crypto/sha256"
	"embed"
	"io/fs"
	"net/http"
	"sync"
)

//go:embed static
var files embed.FS

// policy is the Content Security Policy. It restricts the UI to its own origin and prevents
// displayed text from running as a script.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// The two pages. They share the list of jobs.
const (
	LocalPage    = "index.html"
	DeployedPage = "deployed.html"
)

// Handler adds a page and the static files to mux, and security headers to its responses. No link or request of
// the page reveals its address to another site.
func Handler(mux *http.ServeMux, page string) http.Handler {
	static, err := fs.Sub(files, "static")
	if err != nil {
		panic(err) // the name is a constant
	}
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, static, page) })
	mux.Handle("GET /", http.FileServerFS(static))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	})
}

// version returns a hash of the static files.
var version = sync.OnceValue(func() []byte {
	sum := sha256.New()
	_ = fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := files.ReadFile(path)
		sum.Write(text)
		return err
	}) // reading embedded files cannot fail
	return sum.Sum(nil)[:8]
})
