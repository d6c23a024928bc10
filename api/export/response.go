package export

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
)

// response writes the file to the client, with or without frames.
type response struct {
	c        *rest.Call
	request  *Request
	control  *http.ResponseController
	now      func() time.Time
	framed   bool
	reported time.Time // when progress was last sent

	mu      sync.Mutex // guards aborted and the write deadline
	aborted error
}

// abortWhenDone makes writes fail once ctx ends, including a write that waits for a stalled client.
// Otherwise such a client would delay the node's shutdown, and keep the download of a deleted user
// open. The caller calls stop before the handler returns.
func (w *response) abortWhenDone(ctx context.Context) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.aborted = ctx.Err()
		_ = w.control.SetWriteDeadline(time.Now()) // not every writer has deadlines
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}

// prepare sends the header if it is not sent yet, and renews the deadline.
func (w *response) prepare() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.aborted != nil {
		return w.aborted
	}
	_ = w.control.SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer has deadlines
	if w.c.Status != 0 {
		return nil
	}
	if h := w.c.W.Header(); w.framed {
		h.Set("Content-Type", FramesType)
	} else {
		h.Set("Content-Type", w.request.Format.ContentType())
		h.Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s.%s"`, w.request.Topic, w.request.Format))
	}
	w.c.Status = http.StatusOK
	w.c.W.WriteHeader(http.StatusOK)
	return nil
}

func (w *response) Write(p []byte) (int, error) {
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

func (w *response) progress(done float64) error {
	now := w.now()
	if now.Sub(w.reported).Abs() < progressEvery {
		return nil
	}
	w.reported = now
	return w.status(Status{Done: done})
}

// status sends s to a client that accepts frames. Other clients get what is buffered, so that they
// have the header while the node still looks for the columns.
func (w *response) status(s Status) error {
	err := w.prepare()
	if err == nil && w.framed {
		err = writeFrame(w.c.W, frameStatus, rest.Marshal(s))
	}
	if err != nil {
		return err
	}
	return w.control.Flush()
}
