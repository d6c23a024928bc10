package edgeadmin

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// MaxFileBytes is the size of the largest file that a deployment can name.
const MaxFileBytes = 16 << 20

// Deployments is the hub's side of edge deployments. Its errors wrap those of package device.
type Deployments interface {
	// Deploy checks a manifest, and writes it to the module twins of an edge device.
	Deploy(ctx context.Context, deviceID string, manifest []byte, a device.Audit) (Deployed, error)
	// Check checks a manifest as Deploy does, and writes nothing.
	Check(ctx context.Context, deviceID string, manifest []byte) (Deployed, error)
	// PutFile stores a file under its SHA-256, given in lower-case hexadecimal.
	PutFile(ctx context.Context, sha256 string, content []byte, a device.Audit) error
}

// Deployed describes a deployment that the hub has stored or checked. The gateway may not have it yet.
type Deployed struct {
	DeviceID string `json:"deviceId"`
	// AgentVersion and HubVersion are the $version of the desired properties of the system modules.
	AgentVersion int64    `json:"edgeAgentVersion"`
	HubVersion   int64    `json:"edgeHubVersion"`
	Modules      int      `json:"modules"`
	Routes       int      `json:"routes"`
	Warnings     []string `json:"warnings,omitempty"`
	// Refusal says why the gateway is expected to refuse the deployment.
	Refusal string `json:"refusal,omitempty"`
	// MissingAllow lists the entries that the gateway's edge.allow lacks.
	MissingAllow []string `json:"missingAllow,omitempty"`
	// MissingFiles has the SHA-256 of each file that must be uploaded first. Only a check sets it.
	MissingFiles []string `json:"missingFiles,omitempty"`
}

// Gateway is a node that runs as an edge gateway.
type Gateway interface {
	Status(ctx context.Context) Status
	Check(ctx context.Context) []Check
}

type handlers struct {
	deployments Deployments
	gateway     Gateway
}

// Routes returns the routes. A hub passes nil for the gateway.
func Routes(deployments Deployments, gateway Gateway) []rest.Route {
	h := handlers{deployments, gateway}
	return []rest.Route{
		{Method: http.MethodPut, Path: "devices/{device}/deployment", Name: "deploy_edge", Right: users.Operate, Handle: h.deploy},
		{Method: http.MethodPost, Path: "devices/{device}/check-deployment", Name: "check_edge_deployment", Right: users.Operate, Handle: h.checkDeployment},
		{Method: http.MethodPut, Path: "edge/files/{sha256}", Name: "put_edge_file", Right: users.Operate, Handle: h.putFile},
		{Method: http.MethodGet, Path: "edge/status", Name: "edge_status", Right: users.ReadHub, Missing: gateway == nil, OnGateway: true, Handle: h.status},
		{Method: http.MethodGet, Path: "edge/checks", Name: "edge_checks", Right: users.ReadHub, Missing: gateway == nil, OnGateway: true, Handle: h.checks},
	}
}

func (h handlers) deploy(ctx context.Context, c *rest.Call) error {
	return withManifest(c, func(id string, manifest []byte) (Deployed, error) {
		return h.deployments.Deploy(ctx, id, manifest, c.Audit)
	})
}

// checkDeployment has its own route, so that a check can never deploy.
func (h handlers) checkDeployment(ctx context.Context, c *rest.Call) error {
	return withManifest(c, func(id string, manifest []byte) (Deployed, error) {
		return h.deployments.Check(ctx, id, manifest)
	})
}

// withManifest passes the device and the body of a call to handle, and replies with the result.
func withManifest(c *rest.Call, handle func(id string, manifest []byte) (Deployed, error)) error {
	id := c.Path[3]
	if err := device.ValidID(id); err != nil {
		return err
	}
	body, err := c.Body(device.MaxConfigurationBody)
	if err != nil {
		return err
	}
	deployed, err := handle(id, body)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(deployed))
}

func (h handlers) putFile(ctx context.Context, c *rest.Call) error {
	// Call.Body would remove a byte order mark, and so change the hash.
	content, err := c.RawBody(MaxFileBytes)
	if err != nil {
		return err
	}
	if err := h.deployments.PutFile(ctx, c.Path[4], content, c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (h handlers) status(ctx context.Context, c *rest.Call) error {
	return c.Reply(http.StatusOK, rest.Marshal(h.gateway.Status(ctx)))
}

func (h handlers) checks(ctx context.Context, c *rest.Call) error {
	return c.Reply(http.StatusOK, rest.Marshal(Checks{h.gateway.Check(ctx)}))
}
