package enrollment

import (
	"encoding/json"
	"time"
)

// Limits of the provisioning service.
const (
	MaxGroups     = 100
	MaxLinkedHubs = 50
	MaxPayload    = 96 << 10 // bytes that a device sends with its registration, or gets back
)

// Attestation says how a device proves who it is.
type Attestation string

// The kinds of attestation, as they are spelled on the wire.
const (
	SymmetricKey Attestation = "symmetricKey"
	X509         Attestation = "x509"
	TPM          Attestation = "tpm"
)

// Reprovision says what happens when a device registers again.
type Reprovision string

// The reprovisioning policies.
const (
	Migrate Reprovision = "migrate" // choose the hub again, and keep the twin
	Reset   Reprovision = "reset"   // choose the hub again, and replace the twin by the initial twin
	Never   Reprovision = "never"   // keep the hub and the twin
)

// Allocation says how a device's hub is chosen.
type Allocation string

// The allocation policies, as they are spelled on the wire.
const (
	Hashed     Allocation = "hashed"
	Static     Allocation = "static"
	GeoLatency Allocation = "geoLatency"
	Custom     Allocation = "custom"
)

// Enrollment allows one device, or a group of devices, to register.
type Enrollment struct {
	ID       string `json:"id"` // the registration ID or the group ID, as it was first spelled
	Group    bool   `json:"group,omitempty"`
	DeviceID string `json:"deviceId,omitempty"` // individual only; empty: the registration ID

	Attestation Attestation `json:"attestation"`
	// Primary and Secondary are sealed keys. A TPM enrollment has a primary key as well, which no
	// client ever sees: the challenges and the device's key are derived from it.
	Primary   []byte `json:"primary,omitempty"`
	Secondary []byte `json:"secondary,omitempty"`
	// The certificates are the device's own, or the CAs of a group.
	PrimaryCertificate   *Certificate `json:"primaryCertificate,omitempty"`
	SecondaryCertificate *Certificate `json:"secondaryCertificate,omitempty"`
	// EndorsementKey and StorageRootKey are public keys in the form TPM2B_PUBLIC.
	EndorsementKey []byte `json:"endorsementKey,omitempty"`
	StorageRootKey []byte `json:"storageRootKey,omitempty"`

	Disabled bool `json:"disabled,omitempty"`
	Edge     bool `json:"edge,omitempty"`
	// AdoptExisting lets a group give its credentials to devices that it did not create.
	AdoptExisting bool        `json:"adoptExisting,omitempty"`
	Twin          Twin        `json:"twin,omitzero"`
	Reprovision   Reprovision `json:"reprovision"`

	// CertificateSeconds is the validity of the certificates that the hub's CA issues to the
	// enrollment's devices. It is zero if the enrollment does not issue certificates.
	CertificateSeconds int64 `json:"certificateSeconds,omitempty"`

	Allocation Allocation `json:"allocation"`
	Hubs       []string   `json:"hubs,omitempty"`    // host names to choose from; empty: all linked hubs
	HubName    string     `json:"hubName,omitempty"` // iotHubHostName: the hub of a static allocation
	// Webhook is the URL of a custom allocation. It is sealed, because it usually contains a key.
	Webhook           []byte `json:"webhook,omitempty"`
	WebhookAPIVersion string `json:"webhookApiVersion,omitempty"`

	// Information and CredentialPolicy are kept for clients and have no effect.
	Information      json.RawMessage `json:"information,omitempty"`
	CredentialPolicy json.RawMessage `json:"credentialPolicy,omitempty"`

	ETag    string    `json:"etag,omitempty"` // without quotes
	Created time.Time `json:"created,omitzero"`
	Updated time.Time `json:"updated,omitzero"`
}

// IssuesCertificates reports whether the enrollment's devices can get certificates from the hub's CA.
func (e *Enrollment) IssuesCertificates() bool { return e.CertificateSeconds > 0 }

// CertificateValidity returns the validity of those certificates, or zero if there are none.
func (e *Enrollment) CertificateValidity() time.Duration {
	return time.Duration(e.CertificateSeconds) * time.Second
}

// Twin holds the tags and desired properties of a twin. Each is a JSON object or empty, without
// members such as $version and $metadata.
type Twin struct {
	Tags    json.RawMessage `json:"tags,omitempty"`
	Desired json.RawMessage `json:"desired,omitempty"`
}

// IsZero reports whether the twin has neither tags nor desired properties.
func (t Twin) IsZero() bool { return len(t.Tags) <= len("{}") && len(t.Desired) <= len("{}") }

// Body returns the twin as the body of a device.TwinChange.
func (t Twin) Body() []byte {
	object := func(raw json.RawMessage) string {
		if len(raw) == 0 {
			return "{}"
		}
		return string(raw)
	}
	return []byte(`{"tags":` + object(t.Tags) + `,"properties":{"desired":` + object(t.Desired) + `}}`)
}

// Certificate is an enrolled certificate. A group needs DER. For one device, a thumbprint is enough.
type Certificate struct {
	DER       []byte    `json:"der,omitempty"`
	SHA1      string    `json:"sha1,omitempty"`   // hex in upper case
	SHA256    string    `json:"sha256,omitempty"` // hex in upper case
	Subject   string    `json:"subject,omitempty"`
	Issuer    string    `json:"issuer,omitempty"`
	Serial    string    `json:"serial,omitempty"`
	Version   int       `json:"version,omitempty"`
	NotBefore time.Time `json:"notBefore,omitzero"`
	NotAfter  time.Time `json:"notAfter,omitzero"`
}
