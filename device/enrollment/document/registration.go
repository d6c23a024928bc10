package document

import (
	"encoding/json"
	"time"

	"github.com/gemello/gemello/device/enrollment"
)

// Registration is the JSON object of a registration state.
type Registration struct {
	RegistrationID string          `json:"registrationId"`
	Created        string          `json:"createdDateTimeUtc,omitempty"`
	AssignedHub    string          `json:"assignedHub,omitempty"`
	DeviceID       string          `json:"deviceId,omitempty"`
	Status         string          `json:"status"`
	Substatus      string          `json:"substatus,omitempty"`
	ErrorCode      int             `json:"errorCode,omitempty"`
	ErrorMessage   string          `json:"errorMessage,omitempty"`
	Updated        string          `json:"lastUpdatedDateTimeUtc,omitempty"`
	ETag           string          `json:"etag,omitempty"`
	Payload        json.RawMessage `json:"payload,omitempty"`

	// Azure does not have the following members.
	GroupID          string `json:"enrollmentGroupId,omitempty"`
	Attestation      string `json:"attestationType,omitempty"`
	AllocationReason string `json:"allocationReason,omitempty"`
}

// FromRegistration returns the object of a registration. ownHub is the hub's first host name.
func FromRegistration(r *enrollment.Registration, ownHub string) Registration {
	d := Registration{
		RegistrationID: r.ID, Created: Time(r.Created), Updated: Time(r.Updated), ETag: `"` + r.ETag + `"`,
		AssignedHub: enrollment.HostName(r.Hub, ownHub), DeviceID: r.DeviceID, Status: string(r.Status), Substatus: r.Substatus,
		ErrorCode: r.ErrorCode, ErrorMessage: r.ErrorMessage, Payload: r.Payload,
		GroupID: r.Group, Attestation: string(r.Attestation), AllocationReason: r.Why,
	}
	if a := r.Attempt; a != nil {
		d.AssignedHub, d.DeviceID, d.AllocationReason = enrollment.HostName(a.Hub, ownHub), a.DeviceID, a.Why
	}
	return d
}

// Time formats a time as Azure does, with seven decimals. The zero time gives empty text.
func Time(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.0000000Z")
}
