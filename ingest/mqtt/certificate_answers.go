package mqtt

import (
	"errors"
	"net/http"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// certificateAnswer is a message on $iothub/credentials/res. The SDK for Java silently drops an answer
// whose time or error code is missing.
type certificateAnswer struct {
	status int
	body   any
}

type certificateAccepted struct {
	CorrelationID    string `json:"correlationId"`
	OperationExpires string `json:"operationExpires"`
}

type certificateChain struct {
	CorrelationID string   `json:"correlationId"`
	Certificates  [][]byte `json:"certificates"` // in DER, the device's own first
}

type certificateError struct {
	twinError
	RetryAfter int `json:"retryAfter,omitempty"` // in seconds
	Info       struct {
		CorrelationID     string `json:"correlationId"`
		CredentialError   string `json:"credentialError,omitempty"`
		CredentialMessage string `json:"credentialMessage,omitempty"`
	} `json:"info"`
}

// Azure's error codes that carry more than a message. The first three digits of a code are the status.
const (
	errorBadCSR      = 400040
	errorThrottled   = 429002
	errorUnavailable = 503001
)

// certificateErrors gives Azure's code for the errors that a retry does not cure. The first match counts.
var certificateErrors = [...]struct {
	err  error
	code int
}{
	{issuance.ErrRequest, errorBadCSR},
	{issuance.ErrCredential, 401003},
	{issuance.ErrRevoked, 401003},
	{issuance.ErrDisabled, 401003},
	{issuance.ErrNotEnabled, 412005},
	{issuance.ErrNoCA, 412005},
	{device.ErrNotFound, 404001},
	{device.ErrFormat, 400006},
	{ingest.ErrInvalid, 400004},
	{ingest.ErrUnauthorized, 403010},
	{ingest.ErrPrecondition, 412001},
}

// grantedCertificate returns the two answers to a request that has succeeded.
func grantedCertificate(issued *issuance.Certificate, correlationID string, now time.Time) []certificateAnswer {
	chain := certificateChain{CorrelationID: correlationID}
	for _, c := range issued.Chain {
		chain.Certificates = append(chain.Certificates, c.Raw)
	}
	return []certificateAnswer{
		{http.StatusAccepted, certificateAccepted{correlationID, azureTime(now.Add(time.Hour))}},
		{http.StatusOK, chain},
	}
}

// refusedCertificate returns the answer to a request that has failed.
func refusedCertificate(err error, correlationID string, now time.Time) certificateAnswer {
	var e certificateError
	e.TrackingID, e.TimestampUTC, e.Info.CorrelationID = correlationID, azureTime(now), correlationID
	e.ErrorCode, e.Message = certificateErrorCode(err), err.Error()
	switch throttled, ok := errors.AsType[*issuance.ThrottledError](err); {
	case ok:
		e.ErrorCode, e.RetryAfter = errorThrottled, int(throttled.RetryAfter/time.Second)
	case e.ErrorCode == errorBadCSR:
		e.Info.CredentialError, e.Info.CredentialMessage = "FailedToDecodeCsr", e.Message
	case e.ErrorCode == errorUnavailable:
		e.Message, e.RetryAfter = "the hub cannot issue a certificate now; try again", 5
	}
	return certificateAnswer{e.ErrorCode / 1000, e}
}

func certificateErrorCode(err error) int {
	for _, known := range certificateErrors {
		if errors.Is(err, known.err) {
			return known.code
		}
	}
	return errorUnavailable
}
