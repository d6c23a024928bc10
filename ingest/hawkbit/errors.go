package hawkbit

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/share"
)

var errMethod = errors.New("method not allowed")

// statusOf returns the HTTP status for an error.
func statusOf(err error) int {
	var throttled *ingest.Throttled
	var refusal *share.Refusal
	switch {
	case errors.Is(err, ingest.ErrUnauthorized):
		return http.StatusUnauthorized
	case errors.Is(err, ingest.ErrNotFound):
		return http.StatusNotFound
	case errors.Is(err, ingest.ErrInvalid):
		return http.StatusBadRequest
	case errors.Is(err, ingest.ErrTooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, errMethod):
		return http.StatusMethodNotAllowed
	case errors.As(err, &throttled), errors.As(err, &refusal) && refusal.Held > 0:
		return http.StatusTooManyRequests
	}
	return http.StatusServiceUnavailable
}

const (
	// retryAfter is how long a client is asked to wait when the hub is unavailable.
	retryAfter = 5 * time.Second
	// maxErrorText limits the message in an error response, in bytes.
	maxErrorText = 1 << 10
	// swupdateAgent is the User-Agent of SWUpdate.
	swupdateAgent = "libcurl-agent/1.0"
)

// fail answers with an error.
func (x *exchange) fail(err error) {
	status, message, wait := statusOf(err), err.Error(), retryAfter
	if throttled, ok := errors.AsType[*ingest.Throttled](err); ok {
		wait = throttled.Wait
	} else if !errors.Is(err, context.Canceled) {
		x.logFailure("hawkBit request rejected", err)
	}
	switch status {
	case http.StatusUnauthorized:
		// The cause would tell a stranger which devices exist. "gemello refusals" shows it.
		message = "the credentials are not valid for this device"
		x.w.Header().Set("WWW-Authenticate", "TargetToken")
	case http.StatusServiceUnavailable:
		if _, ok := errors.AsType[*share.Refusal](err); !ok {
			message = "the hub is busy or unavailable; try again later"
		}
		fallthrough
	case http.StatusTooManyRequests:
		if x.class == download && x.r.UserAgent() == swupdateAgent {
			// SWUpdate would pass the error's body to its installer and report a failed update.
			// It retries a download only after a broken connection.
			x.status = status
			panic(http.ErrAbortHandler)
		}
		x.w.Header().Set("Retry-After", strconv.Itoa(int((wait+time.Second-1)/time.Second)))
	}
	_ = x.respond(status, map[string]string{ // strings can always be encoded
		"errorCode": strings.ReplaceAll(http.StatusText(status), " ", ""),
		"message":   message[:min(len(message), maxErrorText)],
	})
}

// logRate limits the log lines about failed requests, so that devices cannot fill the disk.
var logRate = throttle.Rate{N: 100, Per: time.Minute}

func (x *exchange) logFailure(what string, err error) {
	if x.logged.Take(logRate, x.o.Elapsed(), 1) == 0 {
		x.o.Logger.Info(what, "device", x.shownID(), "operation", x.name, "remote", x.r.RemoteAddr, "err", err)
	}
}
