package edgewire

import (
	"encoding/json"
	"time"
)

// Uplink is the last segment of the AMQP address /devices/{edge}/gemelloUplink. A gateway attaches
// a receiving link there. The link carries no messages. The hub refuses the link with the condition
// NotEdgeCondition if the device is not an edge device, and detaches the link when the gateway's
// session ends.
const Uplink = "gemelloUplink"

// NotEdgeCondition (AMQP) and NotEdgeCode (HTTPS) report that a device has a valid token, but is
// not an edge device.
const (
	NotEdgeCondition = "gemello:not-an-edge-device"
	NotEdgeCode      = "NotAnEdgeDevice"
)

// HubModule is the module in whose name a gateway may act.
const HubModule = "$edgeHub"

// APIVersion is the api-version of Azure's scope routes.
const APIVersion = "2020-06-30-preview"

// The last segments of the HTTPS routes.
const (
	// ScopeRoute is POST /devices/{edge}/modules/$edgeHub/…, with a ScopeRequest.
	ScopeRoute = "devicesAndModulesInTargetDeviceScope"
	// IdentityRoute is POST /devices/{edge}/modules/$edgeHub/…, with an IdentityRequest.
	IdentityRoute = "getDeviceAndModuleOnBehalfOf"
	// ModulesRoute is PUT /devices/{edge}/…, with a ModulesRequest.
	ModulesRoute = "gemelloModules"
	// FilesRoute is GET /devices/{edge}/…/{sha256}.
	FilesRoute = "gemelloFiles"
	// CertificateUseRoute is POST /devices/{edge}/…, with a CertificateUse. The response is {}.
	CertificateUseRoute = "gemelloCertificateUse"
)

// The hub sends RenewalPatch on a child's session, like a patch of desired properties, when the child
// may have a new certificate. The gateway then reads the child's identity. No twin has this version, so
// a gateway that does not know the convention drops the patch as outdated.
const (
	RenewalVersion = 0
	RenewalPatch   = `{"$version":0}`
)

// ScopeRequest asks for one page of a gateway's scope. Azure does not have Twins and KnownVersion.
type ScopeRequest struct {
	PageSize         int     `json:"pageSize"` // in devices
	ContinuationLink *string `json:"continuationLink"`
	AuthChain        string  `json:"authChain"`
	Twins            bool    `json:"twins,omitempty"`
	// KnownVersion asks for Scope.Version on the first page. It is the version that the gateway
	// has, or "" if the gateway has none.
	KnownVersion *string `json:"knownVersion,omitempty"`
}

// IdentityRequest asks for one device, or for one module and its device.
type IdentityRequest struct {
	TargetDeviceID string `json:"targetDeviceId"`
	TargetModuleID string `json:"targetModuleId"`
	AuthChain      string `json:"authChain"`
	Twins          bool   `json:"twins,omitempty"`
}

// ModulesRequest creates the gateway's modules that do not exist yet.
type ModulesRequest struct {
	Modules []string `json:"modules"`
	// Prune also deletes the modules that an earlier request created and Modules does not list.
	Prune bool `json:"prune,omitempty"`
}

// CertificateUse reports that a child has signed in with its pending certificate.
type CertificateUse struct {
	DeviceID   string `json:"deviceId"`
	Thumbprint string `json:"thumbprint"`
}

// Scope is the response to a ScopeRequest, an IdentityRequest and a ModulesRequest.
type Scope struct {
	Devices          []Device `json:"devices"`
	Modules          []Module `json:"modules"`
	ContinuationLink *string  `json:"continuationLink"`
	// Version changes whenever an identity or a twin in the whole scope changes.
	Version string `json:"version,omitempty"`
	// Unchanged reports that Version equals the request's KnownVersion. The lists are empty then.
	Unchanged bool `json:"unchanged,omitempty"`
}

// Device is a device in a gateway's scope.
type Device struct {
	DeviceID       string          `json:"deviceId"`
	GenerationID   string          `json:"generationId"`
	ETag           string          `json:"etag"`
	Status         string          `json:"status"`
	Authentication Authentication  `json:"authentication"`
	Capabilities   Capabilities    `json:"capabilities"`
	DeviceScope    string          `json:"deviceScope"`
	ParentScopes   []string        `json:"parentScopes"`
	Certificates   *Certificates   `json:"gemelloCertificates,omitempty"`
	Twin           json.RawMessage `json:"twin,omitempty"` // as the device reads it
}

// Certificates are those that the hub's CA has issued to a child, as in device.Issued.
type Certificates struct {
	Current Certificate `json:"current,omitzero"`
	Pending Certificate `json:"pending,omitzero"`
	Revoked time.Time   `json:"revoked,omitzero"`
}

// Certificate has the fields of device.Certificate.
type Certificate struct {
	Thumbprint string    `json:"thumbprint"`
	Serial     string    `json:"serial"`
	CA         string    `json:"ca"`
	NotAfter   time.Time `json:"notAfter"`
}

// Module is a module in a gateway's scope.
type Module struct {
	ModuleID       string          `json:"moduleId"`
	DeviceID       string          `json:"deviceId"`
	GenerationID   string          `json:"generationId"`
	ETag           string          `json:"etag"`
	ManagedBy      string          `json:"managedBy,omitempty"`
	Authentication Authentication  `json:"authentication"`
	Twin           json.RawMessage `json:"twin,omitempty"` // as the module reads it
}

// Capabilities says whether a device is an edge device.
type Capabilities struct {
	IoTEdge bool `json:"iotEdge"`
}

// Authentication is the same as in the registry's REST API. A value that is missing or withheld is
// null.
type Authentication struct {
	Type         string `json:"type"`
	SymmetricKey struct {
		Primary   *string `json:"primaryKey"`
		Secondary *string `json:"secondaryKey"`
	} `json:"symmetricKey"`
	X509Thumbprint struct {
		Primary   *string `json:"primaryThumbprint"`
		Secondary *string `json:"secondaryThumbprint"`
	} `json:"x509Thumbprint"`
}
