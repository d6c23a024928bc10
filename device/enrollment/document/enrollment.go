package document

import (
	"encoding/json"
	"strconv"
	"strings"
)

// Enrollment is the JSON object of an individual enrollment or of an enrollment group.
//
// Azure's tools write absent members as null or as empty text, and send read-only members back.
// Decoding with encoding/json accepts all of these, and ignores the case of names.
type Enrollment struct {
	RegistrationID string `json:"registrationId,omitempty"`    // individual only
	GroupID        string `json:"enrollmentGroupId,omitempty"` // group only
	DeviceID       string `json:"deviceId,omitempty"`          // individual only

	Attestation        Attestation        `json:"attestation"`
	ProvisioningStatus string             `json:"provisioningStatus,omitempty"` // Enabled or Disabled
	Capabilities       Capabilities       `json:"capabilities"`
	InitialTwin        *Twin              `json:"initialTwin,omitempty"`
	ReprovisionPolicy  *ReprovisionPolicy `json:"reprovisionPolicy,omitempty"`
	// AdoptExisting belongs to groups only. Azure does not have this member.
	AdoptExisting *bool `json:"adoptExisting,omitempty"`
	// IssueCertificates lets devices get certificates from the hub's CA, and CertificateValidity is a
	// duration such as "90d". Azure does not have these members.
	IssueCertificates   *bool  `json:"issueCertificates,omitempty"`
	CertificateValidity string `json:"certificateValidity,omitempty"`

	AllocationPolicy string            `json:"allocationPolicy,omitempty"`
	Hubs             []string          `json:"iotHubs,omitempty"`
	HubName          string            `json:"iotHubHostName,omitempty"`
	CustomAllocation *CustomAllocation `json:"customAllocationDefinition,omitempty"`

	Information      json.RawMessage `json:"optionalDeviceInformation,omitempty"`
	CredentialPolicy json.RawMessage `json:"credentialPolicy,omitempty"`
	IssuingCA

	// The following members are read-only.
	RegistrationState *Registration `json:"registrationState,omitempty"`
	ETag              string        `json:"etag,omitempty"` // with quotes
	Created           string        `json:"createdDateTimeUtc,omitempty"`
	Updated           string        `json:"lastUpdatedDateTimeUtc,omitempty"`
}

// The values of Enrollment.ProvisioningStatus.
const (
	Enabled  = "enabled"
	Disabled = "disabled"
)

// IssuingCA has the members with which Azure's preview versions name a CA that issues device
// certificates. They are decoded only so that they can be refused.
type IssuingCA struct {
	IssuancePolicy        json.RawMessage `json:"clientCertificateIssuancePolicy,omitempty"`
	CredentialPolicyName  json.RawMessage `json:"credentialPolicyName,omitempty"`
	CertificatePolicyName json.RawMessage `json:"certificatePolicyName,omitempty"`
	AuthorityName         json.RawMessage `json:"certificateAuthorityName,omitempty"`
}

// Attestation is the attestation mechanism of an enrollment. Type selects the member that applies.
type Attestation struct {
	Type         string `json:"type"`
	SymmetricKey *Keys  `json:"symmetricKey,omitempty"`
	X509         *X509  `json:"x509,omitempty"`
	TPM          *TPM   `json:"tpm,omitempty"`
}

// Keys are two symmetric keys in base64.
type Keys struct {
	Primary   string `json:"primaryKey,omitempty"`
	Secondary string `json:"secondaryKey,omitempty"`
}

// TPM has the public keys of a TPM in base64.
type TPM struct {
	EndorsementKey string `json:"endorsementKey"`
	StorageRootKey string `json:"storageRootKey,omitempty"`
}

// X509 has the certificates of one device, or the CA certificates of a group.
type X509 struct {
	Client       *Certificates   `json:"clientCertificates,omitempty"`
	Signing      *Certificates   `json:"signingCertificates,omitempty"`
	CAReferences json.RawMessage `json:"caReferences,omitempty"` // always refused
}

// Certificates are two certificates that are both accepted.
type Certificates struct {
	Primary   *Certificate `json:"primary,omitempty"`
	Secondary *Certificate `json:"secondary,omitempty"`
}

// Certificate is a certificate, or only its description.
type Certificate struct {
	// Certificate is PEM, base64 of PEM, or base64 of DER. This package writes base64 of DER.
	Certificate string           `json:"certificate,omitempty"`
	Info        *CertificateInfo `json:"info,omitempty"`
}

// CertificateInfo describes a certificate. No member is omitted, because the C# SDK fails without
// the dates and the version. Unknown dates are in the year 1.
type CertificateInfo struct {
	Subject   string  `json:"subjectName"`
	SHA1      string  `json:"sha1Thumbprint"`
	SHA256    string  `json:"sha256Thumbprint"`
	Issuer    string  `json:"issuerName"`
	NotBefore string  `json:"notBeforeUtc"`
	NotAfter  string  `json:"notAfterUtc"`
	Serial    string  `json:"serialNumber"`
	Version   Version `json:"version"`
}

// Version is the X.509 version of a certificate. The Java SDK sends this number as text.
type Version int

// UnmarshalJSON reads a number with or without quotes. Anything else means that the version is unknown.
func (v *Version) UnmarshalJSON(text []byte) error {
	n, _ := strconv.ParseUint(strings.Trim(string(text), `"`), 10, 8)
	*v = Version(n)
	return nil
}

// Capabilities are given to the devices that an enrollment creates.
type Capabilities struct {
	Edge bool `json:"iotEdge"`
}

// ReprovisionPolicy says what happens when a device registers again. An absent member means true.
type ReprovisionPolicy struct {
	UpdateHubAssignment *bool `json:"updateHubAssignment"`
	MigrateDeviceData   *bool `json:"migrateDeviceData"`
}

// CustomAllocation names the webhook that chooses a device's hub.
type CustomAllocation struct {
	WebhookURL string `json:"webhookUrl"`
	APIVersion string `json:"apiVersion"`
}

// blank reports whether JSON has nothing but nulls, empty text and objects of these.
func blank(raw json.RawMessage) bool {
	var value any
	return len(raw) == 0 || json.Unmarshal(raw, &value) == nil && blankValue(value)
}

func blankValue(value any) bool {
	object, ok := value.(map[string]any)
	if !ok {
		return value == nil || value == ""
	}
	for _, member := range object {
		if !blankValue(member) {
			return false
		}
	}
	return true
}
