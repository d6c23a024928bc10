package provisioning

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/ingest"
)

// Error codes of responses (azure-iot-wire 12).
const (
	codeInvalid        = 400004
	codeUnauthorized   = 401002
	codeNoRegistration = 404202
	codeNoOperation    = 404203
	codeThrottled      = 429001
	codeUnavailable    = 503001
)

// statusDisabled is what the device of a disabled enrollment is told. Its registration is stored as failed.
const statusDisabled = "disabled"

var errNoOperation = errors.New("operation not found; register again")

// deviceState is a registration as its device sees it.
type deviceState struct {
	document.Registration
	SymmetricKey *groupResult `json:"symmetricKey,omitempty"`
	X509         *groupResult `json:"x509,omitempty"`
	TPM          *tpmResult   `json:"tpm,omitempty"`
	Chain        [][]byte     `json:"issuedCertificateChain,omitempty"`
}

type groupResult struct {
	GroupID string `json:"enrollmentGroupId"`
}

type tpmResult struct {
	AuthenticationKey []byte `json:"authenticationKey"`
}

type operationResult struct {
	Operation string       `json:"operationId"`
	Status    string       `json:"status"`
	State     *deviceState `json:"registrationState,omitempty"`
}

func (g *Registrar) state(a *ingest.Applicant, r *enrollment.Registration, p *attest.Proof) (*deviceState, error) {
	s := &deviceState{Registration: document.FromRegistration(r, g.o.Assigner.OwnHub)}
	s.RegistrationID, s.ETag = a.ID, r.ETag
	s.GroupID, s.Attestation, s.AllocationReason = "", "", ""
	if p.Enrollment.Disabled {
		s.Status = statusDisabled
	}
	s.Chain = r.Chain
	switch {
	case r.Status != enrollment.Assigned:
		s.AssignedHub, s.DeviceID, s.Payload = "", "", nil
	case p.Enrollment.Attestation == enrollment.TPM:
		key, err := p.WrappedKey(r.StorageRootKey)
		if err != nil {
			g.noteRefusal(a, err)
			return nil, err
		}
		s.TPM = &tpmResult{key}
	case r.Group != "" && r.Attestation == enrollment.X509:
		s.X509 = &groupResult{r.Group}
	case r.Group != "":
		s.SymmetricKey = &groupResult{r.Group}
	}
	return s, nil
}

func assigningResponse(operation string) ingest.RegistrationResponse {
	r := jsonResponse(http.StatusAccepted, operationResult{Operation: operation, Status: string(enrollment.Assigning)})
	r.Operation, r.RetryAfter = operation, time.Second
	return r
}

func resultResponse(operation string, s *deviceState) ingest.RegistrationResponse {
	return jsonResponse(http.StatusOK, operationResult{operation, s.Status, s})
}

func challengeResponse(blob []byte) ingest.RegistrationResponse {
	return jsonResponse(http.StatusUnauthorized, struct {
		tpmResult
		KeyName string `json:"keyName"`
		Code    int    `json:"errorCode"`
		Message string `json:"message"`
	}{tpmResult{blob}, "registration", codeUnauthorized, "Authorization required: sign a SAS token with the authentication key."})
}

func (g *Registrar) errorResponse(a *ingest.Applicant, err error) ingest.RegistrationResponse {
	var (
		invalid   invalidRequest
		throttled *ingest.Throttled
		looping   *issuance.ThrottledError
		wait      time.Duration
	)
	code, message := codeUnavailable, "the provisioning service is temporarily unavailable; try again"
	switch {
	case errors.Is(err, ingest.ErrUnauthorized):
		code, message = codeUnauthorized, "Unauthorized"
	case errors.As(err, &invalid):
		code, message = codeInvalid, invalid.Error()
	case errors.Is(err, errNoOperation):
		code, message = codeNoOperation, err.Error()
	case errors.Is(err, enrollment.ErrNoRegistration):
		code, message = codeNoRegistration, enrollment.ErrNoRegistration.Error()
	case errors.As(err, &throttled):
		code, message, wait = codeThrottled, throttled.Error(), randomWait(throttled.Wait)
	case errors.As(err, &looping):
		code, message, wait = codeThrottled, looping.Error(), randomWait(looping.RetryAfter)
	case errors.Is(err, issuance.ErrRequest):
		code, message = codeInvalid, err.Error()
	case errors.Is(err, issuance.ErrRevoked):
		code, message = enrollment.CodeRevoked, err.Error()
	case errors.Is(err, issuance.ErrNotEnabled), errors.Is(err, issuance.ErrDisabled), errors.Is(err, issuance.ErrNoCA):
		code, message = enrollment.CodeNoCertificate, err.Error()
	default:
		g.note(a, resultDelayed, "unavailable", "cannot answer the request now: "+err.Error())
		wait = randomWait(0)
	}
	r := ingest.RegistrationError(code, message, g.o.Now())
	r.Body, r.RetryAfter = ascii(r.Body), wait
	return r
}

// randomWait returns whole seconds, and at least as long as the limit needs. It is random so that a fleet
// which started at the same moment does not come back at the same moment.
func randomWait(least time.Duration) time.Duration {
	return least.Truncate(time.Second) + time.Duration(1+rand.IntN(5))*time.Second
}

func jsonResponse(status int, v any) ingest.RegistrationResponse {
	body, _ := json.Marshal(v) // the only raw member is a payload, which was valid JSON when it was stored
	return ingest.RegistrationResponse{Status: status, Body: ascii(body)}
}

// ascii escapes all other characters in JSON text, because the Node SDK reads MQTT responses as ASCII.
func ascii(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r < utf8.RuneSelf {
			out = append(out, byte(r))
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}
