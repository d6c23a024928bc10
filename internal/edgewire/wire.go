package edgewire

import "encoding/json"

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

// Scope is the response to all three requests.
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
	Twin           json.RawMessage `json:"twin,omitempty"` // as the device reads it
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
