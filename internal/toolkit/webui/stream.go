package webui

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
)

// maxStreams is the most streams that stay open. A browser makes at most six connections to a server, for all of its
// tabs. If streams used them all, every other request would hang.
const maxStreams = 3

var errPoll = errors.New("too many streams are open, so the viewer must poll")

// Send sends a view. The viewer repeats the ID in the header Last-Event-ID when it reconnects. After an error, the
// stream must end.
type Send func(id string, view any) error

// Stream returns a handler for streams of server-sent events. If too many streams are open, a further stream ends
// after one view, and its viewer reconnects after a second. See stream.js.
func Stream(serve func(*http.Request, Send)) http.HandlerFunc {
	var open atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) {
		polls := open.Add(1) > maxStreams
		defer open.Add(-1)

		w.Header().Set("Content-Type", "text/event-stream")
		// The version lets an open tab reload after solotick is upgraded.
		fmt.Fprintf(w, "retry: 1000\nevent: version\ndata: %x\n\n", version())

		serve(r, func(id string, view any) error {
			data, err := json.Marshal(view)
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintf(w, "id: %s\ndata: %s\n\n", id, data); err != nil {
				return err
			}
			if polls {
				fmt.Fprint(w, "event: poll\ndata:\n\n")
				return errPoll
			}
			return http.NewResponseController(w).Flush()
		})
	}
}
