package api

import (
	"encoding/json"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// certificateAudit is the detail of an audit line about a device's certificates.
type certificateAudit struct {
	Action device.CertificateAction `json:"action"`
	Object string                   `json:"object"`
	Via    string                   `json:"via,omitempty"` // how the certificate was obtained
	// Presented is the thumbprint of the certificate that the device used or renewed.
	Presented   string             `json:"presented,omitempty"`
	Certificate device.Certificate `json:"certificate,omitzero"`
	// Expired is when the presented certificate expired, if the device renewed it only afterwards.
	Expired time.Time `json:"expired,omitzero"`
}

// certificateDetail returns the detail for a record of the kind device.KindCertificate, or nil if its
// body is malformed.
func certificateDetail(deviceID string, body []byte) json.RawMessage {
	c, err := device.DecodeCertificateChange(deviceID, body)
	if err != nil {
		return nil
	}
	return rest.Marshal(certificateAudit{c.Action, deviceID, c.Via, c.Presented, c.New, c.Expired})
}
