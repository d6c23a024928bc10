package provisioning

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/tpm"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// request is the body of a registration request. Every member is optional: the .NET SDK sends an empty body.
type request struct {
	RegistrationID string          `json:"registrationId"`
	Payload        json.RawMessage `json:"payload"`
	TPM            struct {
		EndorsementKey []byte `json:"endorsementKey"`
		StorageRootKey []byte `json:"storageRootKey"`
	} `json:"tpm"`
	CSR       string `json:"csr"`
	ClientCSR string `json:"clientCertificateCsr"` // of an earlier preview, which had another response

	csr []byte // the decoded certificate request, or nil
	way issuance.Way
}

// invalidRequest says what is wrong with a request. The device gets the text.
type invalidRequest string

func (e invalidRequest) Error() string { return string(e) }

func parseRequest(a *ingest.Applicant, body []byte) (*request, error) {
	r := &request{way: issuance.Registration}
	// Some clients that are written in C send the zero that ends their string.
	if body = bytes.Trim(body, " \t\r\n\x00"); len(body) > 0 {
		if err := json.Unmarshal(body, r); err != nil {
			return nil, invalidRequest(fmt.Sprintf("the request is not a valid JSON object with registrationId and payload: %.200v", err))
		}
	}
	if string(r.Payload) == "null" {
		r.Payload = nil
	}
	if len(r.TPM.StorageRootKey) == 0 {
		r.TPM.StorageRootKey = a.StorageRootKey
	}
	switch {
	case r.RegistrationID != "" && !strings.EqualFold(r.RegistrationID, a.ID):
		return nil, invalidRequest(fmt.Sprintf("the request has the registration ID %.140q, but the credentials are for %.140q", r.RegistrationID, a.ID))
	case len(r.Payload) > enrollment.MaxPayload:
		return nil, invalidRequest(fmt.Sprintf("the payload has %d bytes; at most %d are allowed", len(r.Payload), enrollment.MaxPayload))
	case len(r.TPM.StorageRootKey) > tpm.MaxKeyBytes:
		return nil, invalidRequest(fmt.Sprintf("the TPM's storage root key has more than %d bytes", tpm.MaxKeyBytes))
	case r.ClientCSR != "":
		return nil, invalidRequest("clientCertificateCsr is not supported; send the certificate request as csr, in base64 DER")
	case len(r.CSR) > base64.StdEncoding.EncodedLen(issuance.MaxRequestBytes):
		return nil, invalidRequest(fmt.Sprintf("the certificate request (csr) has more than %d bytes", issuance.MaxRequestBytes))
	case strings.HasPrefix(r.CSR, "-----BEGIN "):
		r.csr = []byte(r.CSR)
	case r.CSR != "":
		var err error
		if r.csr, err = base64.StdEncoding.DecodeString(r.CSR); err != nil || len(r.csr) == 0 {
			return nil, invalidRequest("csr must be a certificate request (PKCS #10) in base64 DER")
		}
	}
	return r, nil
}
