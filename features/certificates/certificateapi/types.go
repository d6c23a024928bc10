package certificateapi

import (
	"time"

	"github.com/gemello/gemello/device"
)

// NewCA is the request to create or rotate the CA. Without its members, the hub makes the CA itself.
type NewCA struct {
	Certificate string `json:"certificate,omitempty"` // PEM, with the chain
	Key         string `json:"key,omitempty"`         // PEM
}

// CAs describes the hub's CAs for devices.
type CAs struct {
	CAs      []CA     `json:"cas"` // the issuing CA first
	CRL      string   `json:"crl,omitempty"`
	Counts   *Counts  `json:"counts,omitempty"` // nil if a partition is unavailable
	Warnings []string `json:"warnings,omitempty"`
}

// Counts counts the devices that have issued certificates.
type Counts struct {
	Devices  int64 `json:"devices"`
	Expiring int64 `json:"expiring"` // within 30 days
	Expired  int64 `json:"expired"`
	Revoked  int64 `json:"revoked"`
}

// CA describes one CA.
type CA struct {
	ID          string    `json:"id"`
	State       string    `json:"state"` // issuing or retired
	Subject     string    `json:"subject"`
	Issuer      string    `json:"issuer"`
	Thumbprint  string    `json:"thumbprint"`
	NotAfter    time.Time `json:"notAfter"`
	Imported    bool      `json:"imported"`
	Created     time.Time `json:"created"`
	Retired     time.Time `json:"retired,omitzero"`
	Until       time.Time `json:"until,omitzero"` // when the last certificate of a retired CA expires
	Devices     *int64    `json:"devices,omitempty"`
	CRL         string    `json:"crl,omitempty"`
	Certificate string    `json:"certificate"` // PEM, with the chain
}

// Holder is a device with its issued certificates.
type Holder struct {
	DeviceID string `json:"deviceId"`
	State    string `json:"state"` // valid, overdue, expired, disabled or revoked
	// Certificate is the one whose expiry counts. A revoked device has none.
	Certificate device.Certificate `json:"certificate,omitzero"`
	Used        bool               `json:"used"`
	Renewal     device.Certificate `json:"renewal,omitzero"` // issued, but not used yet
	Revoked     time.Time          `json:"revoked,omitzero"`
	Deleted     bool               `json:"deleted,omitempty"` // the ID is blocked, but the device is gone
}

// IssueRequest asks for a device's certificate.
type IssueRequest struct {
	CSR      string `json:"csr"` // PEM
	Validity string `json:"validity,omitempty"`
}

// Issued is the response to an IssueRequest.
type Issued struct {
	DeviceID string `json:"deviceId"`
	device.Certificate
	Chain    string   `json:"chain"` // PEM, the device's certificate first
	Warnings []string `json:"warnings,omitempty"`
}
