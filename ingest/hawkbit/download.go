package hawkbit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"time"

	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/ingest"
)

// errStalled is the cause of a download's cancellation when the download makes no progress.
var errStalled = errors.New("the firmware download made no progress and was aborted; the device can download the image again")

// download sends the offered image, or a range of it, with constant memory.
//
// A download has no overall deadline, because a large image takes hours on a slow link. Instead, each
// part must be read from the storage and taken by the client within Limits.Stall.
func (x *exchange) download() error {
	var offer *campaign.Offer
	err := x.retry(func() (err error) {
		offer, err = x.openOffer()
		return err
	})
	if err != nil {
		return err
	}
	if x.file != offer.Image.FileName && x.file != ingest.Unescape(path.Base(x.downloadPath(offer))) {
		return fmt.Errorf("%w: the update offered to the device has no file named %.200q", ingest.ErrNotFound, x.file)
	}
	lease, err := x.beginDownload(x.ctx, x.deviceID)
	if err != nil {
		return err
	}
	defer lease.Release()
	x.metrics.downloads.Inc()
	defer x.metrics.downloads.Dec()

	ctx, cancel := context.WithCancelCause(x.r.Context())
	defer cancel(nil)
	t := &transfer{ResponseWriter: x.w, x: x, stall: time.AfterFunc(x.o.Limits.Stall, func() { cancel(errStalled) })}
	defer t.stall.Stop()
	err = x.retry(func() (err error) {
		if x.o.Gateway != nil {
			t.image, err = x.o.Gateway.Open(ctx, offer.Image, x.downloadPath(offer))
		} else {
			t.image, err = x.o.Hub.Open(ctx, offer.Image)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer t.image.Close()

	if x.o.BeforeDownload != nil {
		x.o.BeforeDownload(x.r)
	}
	if strings.Contains(x.r.Header.Get("Range"), ",") {
		// Each range can cost a request to the storage. RFC 9110 lets a server send the whole file instead.
		x.r.Header.Del("Range")
	}
	h := x.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Cache-Control", "private")
	h.Set("ETag", `"`+offer.Image.SHA256+`"`)
	http.ServeContent(t, x.r, "", time.Time{}, t)
	t.countInterruption(ctx)
	return nil
}

// transfer is both ends of a download for http.ServeContent, which reports neither progress nor errors.
type transfer struct {
	http.ResponseWriter
	x                 *exchange
	image             io.ReadSeekCloser
	stall             *time.Timer // cancels a read from the storage
	readErr, writeErr error
}

func (t *transfer) Seek(offset int64, whence int) (int64, error) { return t.image.Seek(offset, whence) }

func (t *transfer) Read(p []byte) (int, error) {
	n, err := t.image.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		t.readErr = err
	}
	return n, err
}

func (t *transfer) WriteHeader(status int) {
	t.x.status = status
	t.x.extendWriteDeadline()
	t.ResponseWriter.WriteHeader(status)
}

func (t *transfer) Write(p []byte) (n int, err error) {
	t.stall.Reset(t.x.o.Limits.Stall)
	t.x.extendWriteDeadline()
	n, t.writeErr = t.ResponseWriter.Write(p)
	t.x.metrics.bytes.Add(float64(n))
	return n, t.writeErr
}

// countInterruption records why a download ended early. The response is then shorter than its
// Content-Length, so net/http closes the connection and the client can resume.
func (t *transfer) countInterruption(ctx context.Context) {
	switch {
	case t.readErr == nil && t.writeErr == nil:
	case errors.Is(t.writeErr, os.ErrDeadlineExceeded), errors.Is(context.Cause(ctx), errStalled):
		t.x.metrics.broken.WithLabelValues("stalled").Inc()
	case t.writeErr != nil, ctx.Err() != nil:
		t.x.metrics.broken.WithLabelValues("client").Inc()
	default:
		t.x.metrics.broken.WithLabelValues("storage").Inc()
		t.x.logFailure("cannot read an update image for a download", t.readErr)
	}
}
