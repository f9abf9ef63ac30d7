package runtimeapi_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/runtimeapi"
)

// service is a fake Lambda with one event.
type service struct {
	*testing.T
	requests chan string // received requests, with the relevant headers
}

const event = `{"a":  "<b>"}`

func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		s.Error(err)
	}
	if strings.HasSuffix(r.URL.Path, "/invocation/next") {
		for name, value := range map[string]string{
			"Aws-Request-Id": "r1", "Deadline-Ms": "4102444860000", "Invocation-Id": "i7", "Client-Context": `{"custom":{}}`, "From-Next-Year": "new",
		} {
			w.Header().Set("Lambda-Runtime-"+name, value)
		}
		_, _ = io.WriteString(w, event)
		return
	}
	if string(body) == `"too much"` {
		http.Error(w, "no room", http.StatusRequestEntityTooLarge)
		return
	}
	s.requests <- fmt.Sprintf("%s %s %s %s %s", r.Method, r.URL.Path, r.Header.Get("Lambda-Runtime-Invocation-Id"), r.Header.Get("Lambda-Runtime-Function-Error-Type"), body)
	w.WriteHeader(http.StatusAccepted)
}

// open starts a fake Lambda and a proxy in front of it.
func open(t *testing.T) (s *service, client *runtimeapi.Client, server *runtimeapi.Server, address string) {
	t.Helper()
	s = &service{T: t, requests: make(chan string, 1)}
	lambda := httptest.NewServer(s)
	t.Cleanup(lambda.Close)
	client = runtimeapi.NewClient(lambda.Listener.Addr().String())
	server = runtimeapi.NewServer(client, runtimeapi.MaxResponse)
	runtime := httptest.NewServer(server)
	t.Cleanup(runtime.Close)
	return s, client, server, runtime.URL + "/2018-06-01/runtime/"
}

// send sends a Runtime API request, as a function's runtime would.
func send(ctx context.Context, t *testing.T, method, url, body string, change func(*http.Request)) (*http.Response, string, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(req)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, "", err
	}
	defer res.Body.Close()
	content, err := io.ReadAll(res.Body)
	return res, string(content), err
}

func TestInvokeReturnsRuntimeResponse(t *testing.T) {
	long := strings.Repeat("x", runtimeapi.MaxResponse+1)
	for name, c := range map[string]struct {
		verb, body string
		change     func(*http.Request)
		want       string
	}{
		"response": {"response", `{"b": 1}`, nil, `{"b": 1} 8`},
		"nothing":  {"response", "", nil, ` 0`},
		"long":     {"response", long, nil, fmt.Sprintf(` %d`, len(long))},
		"error":    {"error", `{"errorMessage": "m"}`, func(r *http.Request) { r.Header.Set("Lambda-Runtime-Function-Error-Type", "E") }, ` 0 E {"errorMessage": "m"}`},
		"interrupted stream": {"response", "half", func(r *http.Request) {
			r.ContentLength = -1
			r.Trailer = http.Header{
				"Lambda-Runtime-Function-Error-Type": {"E"},
				"Lambda-Runtime-Function-Error-Body": {base64.StdEncoding.EncodeToString([]byte(`{"errorMessage": "m"}`))},
			}
		}, ` 0 E {"errorMessage": "m"}`},
	} {
		t.Run(name, func(t *testing.T) {
			_, client, server, api := open(t)
			inv, err := client.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var runtime sync.WaitGroup
			defer runtime.Wait()
			runtime.Go(func() {
				res, got, err := send(t.Context(), t, http.MethodGet, api+"invocation/next", "", nil)
				if err != nil || got != event || res.Header.Get("Lambda-Runtime-From-Next-Year") != "new" || res.Header.Get("Lambda-Runtime-Deadline-Ms") != "4102444800000" {
					t.Errorf("the runtime got %s, %v, %v", got, res, err)
				}
				if res, _, err := send(t.Context(), t, http.MethodPost, api+"invocation/r0/response", "{}", nil); err != nil || res.StatusCode != http.StatusBadRequest {
					t.Errorf("response with the wrong request ID: %v, %v", res, err)
				}
				if res, _, err := send(t.Context(), t, http.MethodPost, api+"invocation/r1/"+c.verb, c.body, c.change); err != nil || res.StatusCode != http.StatusAccepted {
					t.Errorf("%v, %v", res, err)
				}
			})
			ctx, cancel := context.WithDeadline(t.Context(), time.UnixMilli(4102444800000))
			defer cancel()
			a, err := server.Invoke(ctx, inv)
			if err != nil {
				t.Fatal(err)
			}
			got := fmt.Sprintf("%s %d", a.Response, a.Size)
			if a.Failure != nil {
				got += fmt.Sprintf(" %s %s", a.Failure.Type, a.Failure.Report)
			}
			if got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestCanceledNextDoesNotConsumeEvent(t *testing.T) {
	_, client, server, api := open(t)
	inv, err := client.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ctx, disconnect := context.WithCancel(t.Context())
	first := httptest.NewServer(server)
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		if _, _, err := send(ctx, t, http.MethodGet, first.URL+runtimeapi.Prefix+"invocation/next", "", nil); err == nil {
			t.Error("the canceled request received an event")
		}
	}()
	if err := server.Await(t.Context()); err != nil {
		t.Fatal(err)
	}
	disconnect()
	<-gone
	first.Close() // waits until the handler has noticed the cancellation
	ended := errors.New("the lease is lost")
	ctx, end := context.WithCancelCause(t.Context())
	go func() {
		if _, got, err := send(t.Context(), t, http.MethodGet, api+"invocation/next", "", nil); err != nil || got != event {
			t.Errorf("%s, %v", got, err)
		}
		end(ended)
	}()
	if _, err := server.Invoke(ctx, inv); !errors.Is(err, ended) {
		t.Errorf("got %v, want %v", err, ended)
	}
	if res, _, err := send(t.Context(), t, http.MethodPost, api+"invocation/r1/response", "{}", nil); err != nil || res.StatusCode != http.StatusBadRequest {
		t.Errorf("late response: %v, %v", res, err)
	}
}

func TestClientRequests(t *testing.T) {
	s, client, _, api := open(t)
	ctx := t.Context()
	inv, err := client.Next(ctx)
	if err != nil {
		t.Fatal(err)
	}
	failure := runtimeapi.Failure{Type: "E", Report: []byte(`{"errorMessage":"m","stackTrace":["s"]}`)}
	for want, call := range map[string]func() error{
		`POST /2018-06-01/runtime/invocation/r1/response i7  {}`: func() error { return client.Respond(ctx, inv, runtimeapi.Result{Response: []byte("{}")}) },
		`POST /2018-06-01/runtime/invocation/r1/error i7 E {"errorMessage":"other","stackTrace":["s"]}`: func() error {
			return client.Fail(ctx, inv, failure.WithMessage("other"))
		},
		`POST /2018-06-01/runtime/invocation/r1/error i7 E {"errorMessage":"other","errorType":"E"}`: func() error {
			return client.Fail(ctx, inv, runtimeapi.Failure{Type: "E", Report: []byte("no JSON")}.WithMessage("other"))
		},
		`POST /2018-06-01/runtime/init/error  E {"errorMessage":"m","errorType":"E"}`: func() error { return client.FailInit(ctx, runtimeapi.NewFailure("E", "m")) },
		`POST /2018-06-01/runtime/restore/error   why`: func() error {
			_, _, err := send(ctx, t, http.MethodPost, api+"restore/error", "why", nil)
			return err
		},
	} {
		if err := call(); err != nil {
			t.Error(err)
		} else if got := <-s.requests; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	if err := client.Respond(ctx, inv, runtimeapi.Result{Response: []byte(`"too much"`)}); err == nil || !strings.Contains(err.Error(), "413 Request Entity Too Large: no room") {
		t.Errorf("got %v, want Lambda's status and message", err)
	}
}

func TestForwardStreamsBodyHeadersAndTrailers(t *testing.T) {
	const mode, failure = "Lambda-Runtime-Function-Response-Mode", "Lambda-Runtime-Function-Error-Type"
	body, stream := io.Pipe()
	received := make(chan string, 1)
	lambda := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		first, _ := io.ReadAll(io.LimitReader(r.Body, 5))
		_ = stream.Close() // close only now, to prove that the first bytes were not buffered
		_, _ = io.Copy(io.Discard, r.Body)
		received <- fmt.Sprintf("%s %s %s", r.Header.Get(mode), first, r.Trailer.Get(failure))
	}))
	defer lambda.Close()
	server := runtimeapi.NewServer(runtimeapi.NewClient(lambda.Listener.Addr().String()), 1)
	api := httptest.NewServer(server)
	defer api.Close()
	forwarded := make(chan error, 1)
	go func() { forwarded <- server.Forward(t.Context(), &runtimeapi.Invocation{ID: "r1"}) }()
	go func() { _, _ = io.WriteString(stream, "first") }()

	url := api.URL + runtimeapi.Prefix + "invocation/"
	if _, _, err := send(t.Context(), t, http.MethodGet, url+"next", "", nil); err != nil {
		t.Fatal(err)
	}
	_, _, err := send(t.Context(), t, http.MethodPost, url+"r1/response", "", func(r *http.Request) {
		r.Body, r.ContentLength, r.Trailer = body, -1, http.Header{failure: {"E"}}
		r.Header.Set(mode, "streaming")
	})
	if err := errors.Join(err, <-forwarded); err != nil {
		t.Fatal(err)
	}
	if got := <-received; got != "streaming first E" {
		t.Errorf("Lambda received %q", got)
	}
}
