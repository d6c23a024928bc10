package export

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/encode"
)

const (
	// writeTimeout is how long a client may take to accept a part of the file.
	writeTimeout  = 5 * time.Minute
	progressEvery = 100 * time.Millisecond
)

// Download describes a file that a route streams to its client.
type Download struct {
	ContentType string
	// Filename is the name under which a browser saves the file. It may be empty.
	Filename string
	// HoldHeader delays the header of a response without frames until the file's first byte. An error
	// or a warning can then still go into the header, but the client hears nothing in the meantime.
	HoldHeader bool
	Now        func() time.Time
	Logger     *slog.Logger
}

// Send calls write to produce the file, and completes the response with the Status that write
// returns. Writes fail once ctx has ended.
//
// If write fails before the header is sent, Send returns the error. After that, the client gets the
// error in the last frame, or else Send aborts the connection, so that a part of the file never looks
// like the whole file.
func (d Download) Send(ctx context.Context, c *rest.Call, write func(*Response) (Status, error)) error {
	w := &Response{Download: d, c: c, control: http.NewResponseController(c.W), framed: strings.Contains(c.R.Header.Get("Accept"), FramesType)}
	defer w.abortWhenDone(ctx)()
	s, err := write(w)
	if err == nil {
		s.Done, s.Complete, s.Warnings = 1, true, w.Warnings()
		err = w.status(s)
	}
	if err == nil || c.Status == 0 {
		return err
	}
	if ctx.Err() == nil {
		f := rest.Classify(err)
		if f.Status != http.StatusBadRequest { // a query that is too large is the user's to fix
			d.Logger.Warn("a download failed, so the client received only a part of the result; run the request again", "operation", c.Operation, "request", c.RequestID, "err", err)
			f = f.LoggedAs(c.RequestID)
		}
		if w.framed && w.status(Status{Error: f.Message(err), ErrorCode: f.Name}) == nil {
			return nil
		}
		if !w.framed && d.ContentType == encode.JSONL.ContentType() {
			// A proxy that speaks HTTP/1.0 to the node hides the broken connection, but no JSON parser
			// accepts this line.
			_, _ = io.WriteString(w, "\nERROR: the result is incomplete: "+f.Message(err)+"\n")
			_ = w.control.Flush()
		}
	}
	// The status is sent. Only a broken connection shows the client that the file is incomplete.
	panic(http.ErrAbortHandler)
}

// Response writes a file to the client, with or without frames. It is used by one goroutine at a time.
type Response struct {
	Download
	c        *rest.Call
	control  *http.ResponseController
	framed   bool
	reported time.Time // when progress was last sent
	warnings warnings

	mu      sync.Mutex // guards the following and the write deadline
	begun   bool       // the header is sent
	aborted error
}

// Framed reports whether the client accepts frames, and so learns of late warnings and errors.
func (w *Response) Framed() bool { return w.framed }

// Warn adds a warning, unless the response already has it. A client without frames receives only the
// warnings that were added before the header was sent.
func (w *Response) Warn(coded warning.Coded) { w.warnings.add(coded) }

// Warnings returns the warnings so far. The result is never nil.
func (w *Response) Warnings() []warning.Coded { return w.warnings.first(maxWarnings) }

// abortWhenDone makes writes fail once ctx ends, including a write that waits for a stalled client.
// Otherwise such a client would delay the node's shutdown, and keep the download of a deleted user
// open. The caller calls stop before the handler returns.
func (w *Response) abortWhenDone(ctx context.Context) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.aborted = ctx.Err(); w.begun { // otherwise an error response can still be sent
			_ = w.control.SetWriteDeadline(time.Now()) // not every writer has deadlines
		}
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}

// prepare sends the header if it is not sent yet, and renews the deadline.
func (w *Response) prepare() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.aborted != nil {
		return w.aborted
	}
	_ = w.control.SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer has deadlines
	if w.begun {
		return nil
	}
	h := w.c.W.Header()
	if w.framed {
		h.Set("Content-Type", FramesType)
	} else if h.Set("Content-Type", w.ContentType); w.Filename != "" {
		h.Set("Content-Disposition", attachment(w.Filename))
	}
	if text := w.warnings.header(); text != "" {
		h.Set(HeaderWarnings, text)
	}
	w.begun, w.c.Status = true, http.StatusOK
	w.c.W.WriteHeader(http.StatusOK)
	return nil
}

// attachment returns the Content-Disposition of a file. A device ID can have characters that need
// another form than plain quotes.
func attachment(filename string) string {
	if strings.ContainsFunc(filename, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return mime.FormatMediaType("attachment", map[string]string{"filename": filename})
	}
	return fmt.Sprintf(`attachment; filename="%s"`, filename)
}

// Write sends the next bytes of the file.
func (w *Response) Write(p []byte) (int, error) {
	if err := w.prepare(); err != nil {
		return 0, err
	}
	if !w.framed {
		return w.c.W.Write(p)
	}
	if err := writeFrame(w.c.W, frameData, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Progress reports the share of the work that is done, from 0 to 1. It may be called often.
func (w *Response) Progress(done float64) error {
	if w.HoldHeader && !w.framed {
		return nil
	}
	now := w.Now()
	if now.Sub(w.reported).Abs() < progressEvery {
		return nil
	}
	w.reported = now
	return w.status(Status{Done: done})
}

// status sends s to a client that accepts frames. Other clients get what is buffered, so that they
// have the header while the node still looks for the columns.
func (w *Response) status(s Status) error {
	err := w.prepare()
	if err == nil && w.framed {
		err = writeFrame(w.c.W, frameStatus, rest.Marshal(s))
	}
	if err != nil {
		return err
	}
	return w.control.Flush()
}
