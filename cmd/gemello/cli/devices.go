package cli

import (
	"context"
	"net/url"

	"github.com/gemello/gemello/device"
)

// DeviceSummary is what is shown of a device without --json; keys are left to
// --json and to connection-string.
type DeviceSummary struct {
	DeviceID         string `json:"deviceId"`
	ModuleID         string `json:"moduleId"`
	ManagedBy        string `json:"managedBy"`
	Status           string `json:"status"`
	StatusReason     string `json:"statusReason"`
	ConnectionState  string `json:"connectionState"`
	LastActivityTime string `json:"lastActivityTime"`
	GenerationID     string `json:"generationId"`
	ETag             string `json:"etag"`
	Authentication   struct {
		Type string `json:"type"`
	} `json:"authentication"`
	Provisioning *device.Origin     `json:"provisioning"`
	Certificate  *DeviceCertificate `json:"certificate"`
	Capabilities struct {
		IoTEdge bool `json:"iotEdge"`
	} `json:"capabilities"`
	DeviceScope  string   `json:"deviceScope"`
	ParentScopes []string `json:"parentScopes"`
}

// DevicePath returns the path of a device in the admin API.
func DevicePath(id string) string { return "/devices/" + url.PathEscape(id) }

// ModulePath goes behind the path of a device or twin; "" is the device itself.
func ModulePath(module string) string {
	if module == "" {
		return ""
	}
	return "/modules/" + url.PathEscape(module)
}

// ModuleParameter returns the query that selects a module, or nil for the device itself.
func ModuleParameter(module string) url.Values {
	if module == "" {
		return nil
	}
	return url.Values{"module": {module}}
}

// CredentialOf says whose key is asked for.
type CredentialOf struct {
	Policy, Device, Module string
	Hostname               string // the hub's name there, "" for its first
	Secondary, Files       bool
}

// ConnectionString asks for that of a policy, of a device or its module, or of the files.
func (c *AdminClient) ConnectionString(ctx context.Context, of CredentialOf) (string, error) {
	q := make(url.Values)
	for name, value := range map[string]string{"policy": of.Policy, "device": of.Device, "module": of.Module, "hostname": of.Hostname} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if of.Files {
		q.Set("files", "true")
	}
	if of.Secondary {
		q.Set("key", "secondary")
	}
	var out struct{ ConnectionString string }
	if err := c.Call(ctx, "GET", "/connection-string", q, nil, nil, &out); err != nil {
		return "", err
	}
	return out.ConnectionString, nil
}
