package issuer

import (
	"errors"
	"fmt"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/ingest"
)

const (
	resultIssued      = "issued"
	resultAfterExpiry = "issued_after_expiry"
	resultBadRequest  = "bad_request"
	resultThrottled   = "throttled"
	resultUnavailable = "unavailable"
)

func newCounter() *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_device_certificate_requests_total",
		Help: "Requests for device certificates by way (admin, est, registration or mqtt) and result. The result is issued, " +
			"issued_after_expiry, bad_request, bad_certificate, revoked, disabled, not_enabled, not_found, no_ca, throttled or unavailable.",
	}, []string{"way", "result"})
	c.WithLabelValues(string(issuance.EST), resultIssued)
	return c
}

func resultOf(err error) string {
	switch {
	case errors.Is(err, issuance.ErrRequest):
		return resultBadRequest
	case errors.Is(err, issuance.ErrCredential):
		return "bad_certificate"
	case errors.Is(err, issuance.ErrRevoked):
		return "revoked"
	case errors.Is(err, issuance.ErrDisabled):
		return "disabled"
	case errors.Is(err, issuance.ErrNotEnabled):
		return "not_enabled"
	case errors.Is(err, device.ErrNotFound), errors.Is(err, device.ErrArgument):
		return "not_found"
	case errors.Is(err, issuance.ErrNoCA):
		return "no_ca"
	case errors.As(err, new(*issuance.ThrottledError)):
		return resultThrottled
	}
	return resultUnavailable
}

// noteFailure counts a request that got no certificate, and lists it unless the hub was at fault.
func (s *Issuer) noteFailure(r *issuance.Request, err error) {
	result := resultOf(err)
	s.requests.WithLabelValues(string(r.Way), result).Inc()
	cause := result
	switch result {
	case resultUnavailable:
		return
	case resultBadRequest:
		cause = err.Error()
	case resultThrottled: // not wrapped, or the list would add the advice for a busy hub
		err = errors.New("no certificate was issued, and the device was throttled: " + err.Error())
	default:
		err = fmt.Errorf("no certificate was issued: %w", err)
	}
	s.list(r, cause, issuance.RefusedError{Err: err})
}

// noteIssued counts an issued certificate. If the request asked for more, it lists that and returns the text.
func (s *Issuer) noteIssued(r *issuance.Request, request authority.Request, afterExpiry bool) string {
	result := resultIssued
	if afterExpiry {
		result = resultAfterExpiry
	}
	s.requests.WithLabelValues(string(r.Way), result).Inc()
	extras := request.Extras(r.DeviceID, r.RegistrationID)
	if len(extras) == 0 {
		return ""
	}
	text := fmt.Sprintf("the certificate request asked for %s; the certificate names only %s, and allows only client authentication", strings.Join(extras, " and "), r.DeviceID)
	s.list(r, text, errors.New(text))
	return text
}

// list adds an entry to what gemello refusals shows. That list merges entries with the same cause.
func (s *Issuer) list(r *issuance.Request, cause string, err error) {
	client := r.DeviceID
	if device.ValidID(client) != nil {
		client = "?"
	}
	s.o.Refused(ingest.Refusal{Listener: r.Listener, Client: client, Remote: r.Remote, Cause: fmt.Sprintf("issuance %.80s", cause), Err: err})
}
