package est

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// statusError is an error that the client gets as it is.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return e.text }

// A client that has not signed in does not learn what was wrong, or whether a device exists.
var (
	errUnauthorized = &statusError{http.StatusUnauthorized, "unauthorized: sign in with a factory certificate, or with HTTP Basic, the registration ID and the device's key; " +
		"to renew an issued certificate, use simplereenroll; gemello refusals shows why a request was refused"}
	errNotIssued = &statusError{http.StatusUnauthorized,
		"simplereenroll requires a client certificate that this hub has issued; use simpleenroll for a device's first certificate"}
	errNotRenewable = &statusError{http.StatusUnauthorized,
		"the client certificate cannot be renewed; gemello refusals shows why, and simpleenroll gets a new certificate"}
)

// retryUnavailable is how long a client should wait while the hub cannot answer.
const retryUnavailable = 5 * time.Second

// describe returns the response to an error. wait is zero if repeating the request will not help.
func describe(err error) (status int, text string, wait time.Duration) {
	var (
		plain     *statusError
		failure   *enrollment.Failure
		throttled *ingest.Throttled
		looping   *issuance.ThrottledError
	)
	switch {
	case errors.As(err, &plain):
		return plain.status, plain.text, 0
	case errors.Is(err, ingest.ErrUnauthorized):
		return errUnauthorized.status, errUnauthorized.text, 0
	case errors.As(err, &throttled):
		return http.StatusTooManyRequests, throttled.Error(), throttled.Wait
	case errors.As(err, &looping):
		return http.StatusTooManyRequests, looping.Error(), looping.RetryAfter
	case errors.Is(err, issuance.ErrRequest):
		return http.StatusBadRequest, err.Error(), 0
	case errors.As(err, &failure), errors.Is(err, issuance.ErrRevoked), errors.Is(err, issuance.ErrDisabled), errors.Is(err, issuance.ErrNotEnabled):
		return http.StatusForbidden, err.Error(), 0
	case errors.Is(err, issuance.ErrNoCA):
		return http.StatusServiceUnavailable, err.Error(), 0
	}
	return http.StatusServiceUnavailable, "the hub cannot issue certificates at the moment; try again", retryUnavailable
}

// fail sends an error as plain text (RFC 8951, section 5.1).
func (x *exchange) fail(err error) {
	status, text, wait := describe(err)
	h := x.w.Header()
	if status == http.StatusUnauthorized {
		// Some clients compare the name of this header with its case.
		h["WWW-Authenticate"] = []string{`Basic realm="gemello"`}
	}
	if wait > 0 {
		h.Set("Retry-After", strconv.Itoa(int((wait+time.Second-1)/time.Second)))
	}
	h.Set("X-Content-Type-Options", "nosniff")
	x.respond(status, "text/plain; charset=utf-8", []byte(text+"\n"))
}

// note lists a refusal that neither the enroller nor the issuer has seen.
func (x *exchange) note(cause, text string) {
	err := issuance.RefusedError{Err: errors.New("EST: " + text)}
	x.o.Refused(ingest.Refusal{Listener: listener, Client: x.client, Remote: x.remote, Cause: cause, Err: err})
}
