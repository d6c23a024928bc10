package rest

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
	"github.com/gemello/gemello/persistence/files/structured"
)

// failure is an error with Azure's code for it.
type failure struct {
	status int
	code   string
	text   string
}

func (f *failure) Error() string { return f.text }

// errNotModified answers a condition with a status alone.
var errNotModified = &failure{http.StatusNotModified, "ConditionNotMet", "the blob has not been modified"}

// classify gives an error its status and code.
func classify(err error) failure {
	if f := (*failure)(nil); errors.As(err, &f) {
		return *f
	}
	if refusal, ok := errors.AsType[*share.Refusal](err); ok {
		return failure{503, "ServerBusy", refusal.Error()}
	}
	for _, row := range []struct {
		is     error
		status int
		code   string
	}{
		{sas.ErrRefused, 403, "AuthenticationFailed"},
		{store.ErrNoContainer, 404, "ContainerNotFound"},
		{store.ErrContainerExists, 409, "ContainerAlreadyExists"},
		{store.ErrNotFound, 404, "BlobNotFound"},
		{store.ErrName, 400, "InvalidResourceName"},
		{store.ErrFolder, 409, "ResourceTypeMismatch"},
		{store.ErrTooLarge, 413, "RequestBodyTooLarge"},
		{store.ErrQuota, 403, "AccountQuotaExceeded"},
		{store.ErrBlockID, 400, "InvalidBlobOrBlock"},
		{store.ErrBlockMissing, 400, "InvalidBlockList"},
		{store.ErrTooManyBlocks, 409, "BlockCountExceedsLimit"},
		{structured.ErrFormat, 400, "InvalidInput"},
		{structured.ErrChecksum, 400, "Crc64Mismatch"},
		{io.ErrUnexpectedEOF, 400, "IncompleteBody"},
	} {
		if errors.Is(err, row.is) {
			return failure{row.status, row.code, err.Error()}
		}
	}
	switch {
	case isFull(err): // clients try a 503 again; the error itself has the node's path
		return failure{503, "ServerBusy", "the hub has no disk space for files at the moment; try again later"}
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return failure{503, "OperationTimedOut", "the request was canceled or timed out before it completed"}
	}
	return failure{500, "InternalError", "internal error; search the node's log for the request ID to find the cause"}
}

func isFull(err error) bool { return errors.Is(err, disk.ErrFull) || disk.IsFull(err) }

// fail answers with an error.
func (x *exchange) fail(operation string, err error) {
	f := classify(err)
	if f.status == http.StatusInternalServerError {
		x.log.Error("file request failed with an internal error; the client gets HTTP status 500 and can try again", "operation", operation, "request", x.id, "err", err)
	}
	if last, now := x.fullLogged.Load(), x.now().Unix(); isFull(err) && now-last >= 60 && x.fullLogged.CompareAndSwap(last, now) {
		x.log.Warn("file uploads are rejected because the disk is full (logged once per minute)", "err", err)
	}
	h := x.w.Header()
	h.Set("x-ms-error-code", f.code)
	if f.status == http.StatusNotModified || x.r.Method == http.MethodHead {
		x.answer(f.status)
		return
	}
	body, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"Error"`
		Code    string
		Message string
	}{Code: f.code, Message: f.text + "\nRequestId:" + x.id + "\nTime:" + x.now().UTC().Format(time.RFC3339Nano)})
	if err != nil {
		body = nil
	}
	x.xml(f.status, body)
}

// xml answers with a document.
func (x *exchange) xml(status int, body []byte) {
	x.w.Header().Set("Content-Type", "application/xml")
	x.answer(status)
	io.WriteString(x.w, xml.Header) // a client that has gone needs no answer
	x.w.Write(body)
}
