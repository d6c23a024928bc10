package rest

import (
	"errors"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// EventStream is the content type of server-sent events.
const EventStream = "text/event-stream"

const (
	// eventWrite is how long a client may take to accept what is sent.
	eventWrite = 30 * time.Second
	// maxKeptBuffer bounds the memory that an idle stream keeps after a burst.
	maxKeptBuffer = 128 << 10
)

// ErrGone says that the client no longer listens.
var ErrGone = errors.New("the client has disconnected")

// WantsEvents reports whether the client asks for a stream of events.
func WantsEvents(r *http.Request) bool {
	for _, accept := range r.Header.Values("Accept") {
		for part := range strings.SplitSeq(accept, ",") {
			kind, parameters, err := mime.ParseMediaType(part)
			if err != nil || kind != EventStream {
				continue
			}
			if q, err := strconv.ParseFloat(parameters["q"], 64); err != nil || q > 0 {
				return true
			}
		}
	}
	return false
}

// EventWriter answers a call with server-sent events.
type EventWriter struct {
	Call *Call
	Buf  []byte // the events that the next Flush sends
}

// Begin writes the status and the headers. Afterwards, an error can only be sent as an event.
func (w *EventWriter) Begin() {
	h := w.Call.W.Header()
	h.Set("Content-Type", EventStream)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // nginx keeps events back otherwise
	w.Call.Status = http.StatusOK
	w.Call.W.WriteHeader(http.StatusOK)
}

// Flush sends and empties Buf. It returns ErrGone if the client does not accept the events in time.
func (w *EventWriter) Flush() error {
	if len(w.Buf) == 0 {
		return nil
	}
	control := http.NewResponseController(w.Call.W)
	// A server without deadlines has none to move.
	if err := control.SetWriteDeadline(time.Now().Add(eventWrite)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return ErrGone
	}
	if _, err := w.Call.W.Write(w.Buf); err != nil {
		return ErrGone
	}
	if err := control.Flush(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return ErrGone
	}
	w.Buf = w.Buf[:0]
	if cap(w.Buf) > maxKeptBuffer {
		w.Buf = nil
	}
	return nil
}
