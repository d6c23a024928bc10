package rest

import (
	"io"
	"net/http"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// writeChunk is the most that one transfer writes, so that a large response shows its progress.
const writeChunk = 64 << 10

// watchedWriter is a response whose writes a pool can interrupt; see [share.Client].
type watchedWriter struct {
	http.ResponseWriter
	client *share.Client
}

// Unwrap lets an [http.ResponseController] set deadlines.
func (w watchedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w watchedWriter) Write(p []byte) (written int, err error) {
	for {
		chunk := p[written:min(written+writeChunk, len(p))]
		n, err := w.client.Transfer(func() (int, error) { return w.ResponseWriter.Write(chunk) }, w.interrupt)
		if written += n; err != nil || written == len(p) {
			return written, err
		}
	}
}

// FlushError is called by [http.ResponseController.Flush].
func (w watchedWriter) FlushError() error {
	_, err := w.client.Transfer(func() (int, error) { return 0, http.NewResponseController(w.ResponseWriter).Flush() }, w.interrupt)
	return err
}

func (w watchedWriter) interrupt() {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now()) // not every writer has deadlines
}

// watchedBody is a request body whose reads a pool can interrupt.
type watchedBody struct {
	io.ReadCloser
	response watchedWriter
}

func (b watchedBody) Read(p []byte) (int, error) {
	return b.response.client.Receive(func() (int, error) { return b.ReadCloser.Read(p) }, func() {
		_ = http.NewResponseController(b.response).SetReadDeadline(time.Now()) // not every writer has deadlines
	})
}
