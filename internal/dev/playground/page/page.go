// Package page serves the page of the playground: a few static files, a stream with the
// state of the board, and an endpoint for its buttons. It has no build step and needs no
// network.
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

// Action is what a button asks for.
type Action struct {
	Do          string `json:"do"`
	Job         string `json:"job"`
	Environment string `json:"environment"`
	Run         int64  `json:"run"`
	From        string `json:"from"` // a day, for dates to be played
	To          string `json:"to"`   // the last one
}

// policy restricts the page to its own files and server. No text that is shown can run as a
// script, even if it were inserted as HTML.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// Handler serves the page. Its streams end with the board. do runs an action.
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

// version changes with the files of the page.
var version = sync.OnceValue(func() []byte {
	sum := sha256.New()
	_ = fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := files.ReadFile(path)
		sum.Write(text)
		return err
	}) // cannot fail: the files are in the program
	return sum.Sum(nil)[:8]
})

// minInterval is the least time between two messages of a stream.
const minInterval = 50 * time.Millisecond

// serveStream sends the changes of the board as server-sent events. Each has all changes since
// the one before, so a slow viewer gets fewer.
func serveStream(ctx context.Context, w http.ResponseWriter, b *board.Board) {
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	// A page that was open while solotick was updated loads its files anew.
	if _, err := fmt.Fprintf(w, "retry: 1000\nevent: version\ndata: %x\n\n", version()); err != nil {
		return
	}
	for revision := int64(0); ; {
		view := b.Since(revision)
		revision = view.Revision
		data, err := json.Marshal(view)
		if err != nil {
			return // cannot be: it is text and numbers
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

// serveRun sends the event and the log of a run, with the lines after one that was seen.
func serveRun(w http.ResponseWriter, r *http.Request, b *board.Board) {
	id, err := strconv.ParseInt(r.FormValue("id"), 10, 64)
	after, afterErr := strconv.Atoi(cmp.Or(r.FormValue("after"), "0"))
	if err := errors.Join(err, afterErr); err != nil {
		http.Error(w, "expected id and after as numbers: "+err.Error(), http.StatusBadRequest)
		return
	}
	details, known := b.Details(id, after)
	if !known {
		http.Error(w, fmt.Sprintf("run %d is no longer known here", id), http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(details) // else the viewer is gone
}

// serveAction runs an action of a button. An error is sent as the answer.
func serveAction(w http.ResponseWriter, r *http.Request, do func(context.Context, Action) error) {
	// A form of another site cannot send this type without asking first.
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		http.Error(w, "the Content-Type must be application/json", http.StatusUnsupportedMediaType)
		return
	}
	var a Action
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&a); err != nil {
		http.Error(w, "the body is no action: "+err.Error(), http.StatusBadRequest)
		return
	}
	if err := do(r.Context(), a); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
