// Package page serves the playground's web UI: static files, a stream of board updates, and an
// endpoint for actions. The UI has no build step and works offline.
package page

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/dev/playground/board"
)

//go:embed static
var files embed.FS

// Action is the request that a button sends.
type Action struct {
	Do          string `json:"do"`
	Job         string `json:"job"`
	Environment string `json:"environment"`
	Run         int64  `json:"run"`
	From        string `json:"from"` // first day to simulate
	To          string `json:"to"`   // last day to simulate
}

// policy is the Content Security Policy. It restricts the UI to its own origin and prevents
// displayed text from running as a script.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// Handler serves the web UI and passes each action to the given function. Streams close when the
// board ends.
func Handler(b *board.Board, do func(context.Context, Action) error) http.Handler {
	static, err := fs.Sub(files, "static")
	if err != nil {
		panic(err) // the name is a constant
	}
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(static))
	mux.HandleFunc("GET /watch", func(w http.ResponseWriter, r *http.Request) { serveStream(r.Context(), w, b) })
	mux.HandleFunc("GET /run", func(w http.ResponseWriter, r *http.Request) { serveRun(w, r, b) })
	mux.HandleFunc("POST /do", func(w http.ResponseWriter, r *http.Request) { serveAction(w, r, do) })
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

// minInterval is the minimum time between stream messages.
const minInterval = 50 * time.Millisecond

// serveStream sends board updates as server-sent events. Each event has all changes since the
// previous event, so a slow viewer gets fewer events.
func serveStream(ctx context.Context, w http.ResponseWriter, b *board.Board) {
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	// The version lets an open tab reload after solotick is upgraded.
	if _, err := fmt.Fprintf(w, "retry: 1000\nevent: version\ndata: %x\n\n", version()); err != nil {
		return
	}
	for revision := int64(0); ; {
		view := b.Since(revision)
		revision = view.Revision
		data, err := json.Marshal(view)
		if err != nil {
			return // unreachable: a View always encodes
		}
		if _, err := fmt.Fprintf(w, "data: %s\n\n", data); err != nil || out.Flush() != nil {
			return // the viewer is gone
		}
		time.Sleep(minInterval)
		if b.Wait(ctx, revision) != nil {
			return
		}
	}
}

// serveRun sends a run's event and new log lines.
func serveRun(w http.ResponseWriter, r *http.Request, b *board.Board) {
	id, err := strconv.ParseInt(r.FormValue("id"), 10, 64)
	after, afterErr := strconv.Atoi(cmp.Or(r.FormValue("after"), "0"))
	if err := errors.Join(err, afterErr); err != nil {
		http.Error(w, "id and after must be integers: "+err.Error(), http.StatusBadRequest)
		return
	}
	details, known := b.Details(id, after)
	if !known {
		http.Error(w, fmt.Sprintf("run %d is no longer available", id), http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(details) // fails only if the viewer disconnected
}

// serveAction runs an action and sends any error as the response body.
func serveAction(w http.ResponseWriter, r *http.Request, do func(context.Context, Action) error) {
	// Cross-origin requests cannot use this content type without a CORS preflight.
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		http.Error(w, "the Content-Type must be application/json", http.StatusUnsupportedMediaType)
		return
	}
	var a Action
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&a); err != nil {
		http.Error(w, "invalid action: "+err.Error(), http.StatusBadRequest)
		return
	}
	if err := do(r.Context(), a); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
