package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// outside fakes SES and S3. It prints each email and object and keeps the most recent ones.
type outside struct {
	out io.Writer

	mu   sync.Mutex
	kept []kept
}

type kept struct{ at, text string }

// most is the maximum number of stored emails and objects.
const most = 1000

// ServeHTTP handles SendEmail under /ses and PutObject under /s3. A GET of either prefix lists
// the stored entries. A GET of an entry returns its content.
func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client disconnected
	}
	switch {
	case r.Method == http.MethodGet:
		o.show(w, r.URL.Path)
	case r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/s3/"):
		o.keep(kept{r.URL.Path, string(body)})
		fmt.Fprintf(o.out, "shop: %s has %d lines\n", strings.TrimPrefix(r.URL.Path, "/s3/"), strings.Count(string(body), "\n"))
	case r.Method == http.MethodPost && r.URL.Path == "/ses/v2/email/outbound-emails":
		o.send(w, body)
	default:
		http.Error(w, fmt.Sprintf("the shop does not emulate %s %s", r.Method, r.URL.Path), http.StatusNotImplemented)
	}
}

func (o *outside) send(w http.ResponseWriter, body []byte) {
	type text struct{ Data string }
	var mail struct {
		Destination struct{ ToAddresses []string }
		Content     struct {
			Simple struct {
				Subject text
				Body    struct{ Text text }
			}
		}
	}
	if err := json.Unmarshal(body, &mail); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	to, simple := strings.Join(mail.Destination.ToAddresses, ", "), mail.Content.Simple
	n := o.keep(kept{"/ses/" + to, simple.Subject.Data + "\n\n" + simple.Body.Text.Data})
	fmt.Fprintf(o.out, "shop: email to %s: %s\n", to, simple.Subject.Data)
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"MessageId": "%d"}`, n)
}

// keep stores e and returns the number of entries. An S3 object replaces any object with the
// same name.
func (o *outside) keep(k kept) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	if strings.HasPrefix(k.at, "/s3/") {
		o.kept = slices.DeleteFunc(o.kept, func(other kept) bool { return other.at == k.at })
	}
	o.kept = append(o.kept, k)
	o.kept = o.kept[max(0, len(o.kept)-most):]
	return len(o.kept)
}

func (o *outside) show(w io.Writer, path string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, k := range o.kept {
		switch {
		case k.at == path:
			_, _ = io.WriteString(w, k.text) // fails only if the client disconnected
		case strings.HasPrefix(k.at, strings.TrimSuffix(path, "/")+"/"):
			first, _, _ := strings.Cut(k.text, "\n")
			_, _ = fmt.Fprintln(w, k.at, first)
		}
	}
}
