package enrollment

import (
	"encoding/json"
	"time"
)

// Status is the state of a registration.
type Status string

// The statuses, as they are spelled on the wire.
const (
	Assigning Status = "assigning"
	Assigned  Status = "assigned"
	Failed    Status = "failed"
)

// What an assignment did, as it is spelled on the wire.
const (
	InitialAssignment = "initialAssignment"
	DataMigrated      = "deviceDataMigrated"
	DataReset         = "deviceDataReset"
	SameAssignment    = "reprovisionedToInitialAssignment"
)

// Registration records where a device was assigned, and the outcome of its newest attempt.
type Registration struct {
	ID          string      `json:"id"`              // as the device first spelled it
	Group       string      `json:"group,omitempty"` // empty for an individual enrollment
	Attestation Attestation `json:"attestation"`
	Operation   string      `json:"operation"` // identifies the newest attempt
	Status      Status      `json:"status"`
	Substatus   string      `json:"substatus,omitempty"`

	// Hub is the name of the hub that has the device, or empty before the first assignment. A later
	// attempt that fails leaves Hub, DeviceID, Generation and Why as they are.
	Hub        string `json:"hub,omitempty"`
	DeviceID   string `json:"deviceId,omitempty"`
	Generation string `json:"generation,omitempty"` // of the device on that hub
	Why        string `json:"why,omitempty"`        // a sentence that says why the hub was chosen

	ErrorCode    int    `json:"errorCode,omitempty"`
	ErrorMessage string `json:"errorMessage,omitempty"`

	Payload        json.RawMessage `json:"payload,omitempty"`        // from the allocation webhook, for the device
	Certificate    *Certificate    `json:"certificate,omitempty"`    // that the device presented, without DER
	Issuers        []string        `json:"issuers,omitempty"`        // of that certificate; see device.Origin
	StorageRootKey []byte          `json:"storageRootKey,omitempty"` // of the device's TPM

	// Chain answers the certificate request that came with the newest attempt. It has the DER of the
	// issued certificate, and then that of each CA.
	Chain [][]byte `json:"chain,omitempty"`

	Attempt *Attempt `json:"attempt,omitempty"` // present while the status is Assigning

	ETag    string    `json:"etag,omitempty"` // without quotes
	Created time.Time `json:"created,omitzero"`
	Updated time.Time `json:"updated,omitzero"`
}

// Attempt holds what any node needs to finish a registration that another node began.
type Attempt struct {
	Hub      string `json:"hub"` // the chosen hub
	DeviceID string `json:"deviceId"`
	From     string `json:"from,omitempty"` // the hub that the device leaves; empty unless it moves
	Why      string `json:"why,omitempty"`
	Reset    bool   `json:"reset,omitempty"` // the twin is replaced by the initial twin
	// Keyless says that the device has asked for a certificate, and must not be given the key that it has
	// proved. A gateway receives the keys of its children, and could obtain a certificate with that key.
	Keyless bool `json:"keyless,omitempty"`
	// Twin is the initial twin, if the allocation webhook gave one in place of the enrollment's.
	Twin *Twin `json:"twin,omitempty"`
	// Source is the device on the hub that it leaves, and Target the device on the chosen hub.
	Source *Seen `json:"source,omitempty"`
	Target *Seen `json:"target,omitempty"`
}

// Seen is a device as an attempt found it on a hub. Later steps depend on these etags, so that a
// step which is repeated late changes nothing.
type Seen struct {
	Absent       bool   `json:"absent,omitempty"`
	Generation   string `json:"generation,omitempty"`
	ETag         string `json:"etag,omitempty"`
	TwinETag     string `json:"twinEtag,omitempty"`
	Disabled     bool   `json:"disabled,omitempty"`
	StatusReason string `json:"statusReason,omitempty"`
}
