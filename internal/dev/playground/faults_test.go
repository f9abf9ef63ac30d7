package playground

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/playground/page"
	"github.com/solotick/solotick/lockkit/fence"
)

// fencedWrite names a variable with the kind of write that startUploader sends.
const fencedWrite = "FENCED_WRITE"

// startUploader runs a job that downloads from one URL, and then sends one fenced write.
func startUploader() {
	source, target := solotick.URL("SOURCE", "to read"), solotick.URL("TARGET", "to write")
	solotick.Start(spec, func(ctx context.Context, run *solotick.Run) error {
		send := func(method, url string) error {
			r, err := http.NewRequestWithContext(ctx, method, url, http.NoBody)
			if err != nil {
				return err
			}
			fence.SetToken(r, run.Token())
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				return err
			}
			return errors.Join(fence.CheckResponse(resp, url), resp.Body.Close())
		}

		if err := send(http.MethodGet, source); err != nil {
			return err
		}
		switch os.Getenv(fencedWrite) {
		case "checkpoint":
			return run.Checkpoint(ctx, "half")
		case "http":
			return send(http.MethodPut, target)
		}
		return nil
	})
}

// openUploader starts a run of startUploader that downloads until the test calls proceed.
func openUploader(t *testing.T, write string) (p *Playground, ctx context.Context, run board.Run, proceed func()) {
	t.Helper()
	downloading, proceed := context.WithCancel(t.Context())
	mux := http.NewServeMux()
	mux.HandleFunc("/source", func(http.ResponseWriter, *http.Request) { <-downloading.Done() })
	mux.Handle("/target", fence.Handler(&fence.MemoryStore{}, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	service := httptest.NewServer(mux)
	t.Cleanup(service.Close)

	o := withShortLease(stockOptions(t))
	f := &o.Functions[0]
	f.Env[fencedWrite] = write
	f.Env["SOURCE"] = service.URL + "/source"
	f.Env["TARGET"] = service.URL + "/target"
	f.Relayed = []string{"SOURCE", "TARGET"}
	o.RelayURLs = true
	p, ctx = mustOpen(t, o)

	if _, err := p.Deliver(spec.Name, time.Now(), 1); err != nil {
		t.Fatal(err)
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Acquired != 0 })
	if err != nil {
		t.Fatal(err)
	}
	return p, ctx, run, proceed
}

// freezeAtWrite freezes a run of openUploader.
func freezeAtWrite(ctx context.Context, t *testing.T, p *Playground, run board.Run, proceed func()) {
	t.Helper()
	lines := len(p.Board.Since(0).Lines)
	frozen := make(chan error, 1)
	go func() { frozen <- p.do(ctx, page.Action{Do: "freeze", Environment: run.Environment}) }()
	awaitView(ctx, t, p, func(v board.View) bool {
		return slices.ContainsFunc(v.Lines[lines:], func(l board.Line) bool { return l.Kind == "you" })
	})

	proceed()
	if err := <-frozen; err != nil {
		t.Fatal(err)
	}
}

func thaw(ctx context.Context, t *testing.T, p *Playground, run board.Run) board.Run {
	t.Helper()
	if err := p.do(ctx, page.Action{Do: "thaw", Environment: run.Environment}); err != nil {
		t.Fatal(err)
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID == run.ID && r.Ended != 0 })
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestFrozenHolderHasItsWriteRejected(t *testing.T) {
	for write, want := range map[string]string{"http": "/target", "checkpoint": "a checkpoint", "none": "the run's result"} {
		t.Run(write, func(t *testing.T) {
			t.Parallel()
			p, ctx, first, proceed := openUploader(t, write)
			freezeAtWrite(ctx, t, p, first, proceed)

			if _, err := p.Deliver(spec.Name, time.Now(), 1); err != nil {
				t.Fatal(err)
			}
			if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID != first.ID && r.Done() && r.Ended != 0 }); err != nil {
				t.Fatal(err)
			}

			first = thaw(ctx, t, p, first)
			if !slices.ContainsFunc(first.Marks, func(m board.Mark) bool { return m.Kind == "refused" && m.Text == want }) {
				t.Errorf("marks = %+v, want the rejection of %s", first.Marks, want)
			}
			if n := p.Board.Since(0).Counts.Rejected; n != 1 {
				t.Errorf("%d writes were rejected, want 1", n)
			}
		})
	}
}

func TestFrozenHolderWritesIfNoRunTookOver(t *testing.T) {
	t.Parallel()
	p, ctx, run, proceed := openUploader(t, "http")
	freezeAtWrite(ctx, t, p, run, proceed)

	run = thaw(ctx, t, p, run)
	if !run.HasMark("wrote") || run.HasMark("refused") {
		t.Errorf("marks = %+v, want an accepted write", run.Marks)
	}
}
