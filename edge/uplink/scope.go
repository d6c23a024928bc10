package uplink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
)

const (
	scopePageSize = 500
	// maxScopeBytes bounds the JSON text of a whole scope, which is held in memory.
	maxScopeBytes = 64 << 20
)

// Identity is a device or module in the gateway's scope.
type Identity struct {
	// Identity has the hub's generation and etag. Its Auth has the type and the thumbprints, but no
	// sealed keys. A module has the status of its device.
	device.Identity
	// Keys are zero unless the authentication type is SAS. They are also zero for every edge device,
	// including the gateway itself.
	Keys credential.Keys
	// Twin is the twin as the device reads it: {"desired":{…,"$version":n},"reported":{…,"$version":m}}.
	Twin []byte
}

// Scope is everything that a gateway may act for.
type Scope struct {
	// Identities are the gateway, its children, including disabled ones, and the modules of both. A
	// device comes before its modules. The modules of children that are edge devices are left out.
	Identities []Identity
	// Version identifies this state of the identities and twins.
	Version string
	// Unchanged reports that Version is the known version. Identities is empty then.
	Unchanged bool
}

// Scope reads the gateway's scope. known is the Version of the last scope that the caller has fully
// applied, or "".
func (c *Client) Scope(ctx context.Context, known string) (*Scope, error) {
	scope, room := &Scope{}, int64(maxScopeBytes)
	request := edgewire.ScopeRequest{PageSize: scopePageSize, AuthChain: c.DeviceID(), Twins: true, KnownVersion: &known}
	for {
		page, identities, err := c.readScope(ctx, http.MethodPost, c.scopePath(edgewire.ScopeRoute), request, &room)
		if err != nil {
			return nil, fmt.Errorf("cannot read the gateway's child devices from the hub: %w", err)
		}
		if request.ContinuationLink == nil {
			scope.Version, scope.Unchanged = page.Version, page.Unchanged
		}
		scope.Identities = append(scope.Identities, identities...)
		if page.ContinuationLink == nil {
			return scope, nil
		}
		request.ContinuationLink, request.KnownVersion = page.ContinuationLink, nil
	}
}

// Identity reads one device or module. If it does not exist or is outside the gateway's scope, the
// error wraps device.ErrNotFound, also for a module.
func (c *Client) Identity(ctx context.Context, ref device.Ref) (Identity, error) {
	request := edgewire.IdentityRequest{TargetDeviceID: ref.Device, TargetModuleID: ref.Module, AuthChain: c.DeviceID(), Twins: true}
	room := int64(maxScopeBytes)
	_, identities, err := c.readScope(ctx, http.MethodPost, c.scopePath(edgewire.IdentityRoute), request, &room)
	if err != nil && !errors.Is(err, ingest.ErrNotFound) {
		return Identity{}, fmt.Errorf("cannot read the identity of %s from the hub: %w", ref, err)
	}
	for _, id := range identities {
		if id.Ref() == ref {
			return id, nil
		}
	}
	return Identity{}, fmt.Errorf("%s is not a child device or module of gateway %s%.0w", ref, c.DeviceID(), device.ErrNotFound)
}

// EnsureModules creates the gateway's modules that the hub does not have yet, and returns the
// identities of all listed modules. A new module has no keys on the hub, so it can connect only
// through the gateway.
func (c *Client) EnsureModules(ctx context.Context, ids []string) ([]Identity, error) {
	return c.putModules(ctx, edgewire.ModulesRequest{Modules: ids})
}

// PruneModules is EnsureModules, but first deletes the modules, with their twins, that EnsureModules
// created and that are not listed in keep. Call it after a deployment has been applied.
func (c *Client) PruneModules(ctx context.Context, keep []string) error {
	_, err := c.putModules(ctx, edgewire.ModulesRequest{Modules: keep, Prune: true})
	return err
}

func (c *Client) putModules(ctx context.Context, request edgewire.ModulesRequest) ([]Identity, error) {
	room := int64(maxScopeBytes)
	_, identities, err := c.readScope(ctx, http.MethodPut, address(device.Ref{Device: c.DeviceID()}, edgewire.ModulesRoute), request, &room)
	if err != nil {
		return nil, fmt.Errorf("cannot update the gateway's modules on the hub: %w", err)
	}
	return slices.DeleteFunc(identities, func(id Identity) bool { return id.ModuleID == "" }), nil
}

func (c *Client) scopePath(route string) string {
	return address(device.Ref{Device: c.DeviceID(), Module: edgewire.HubModule}, route)
}

// readScope makes a request whose response is an edgewire.Scope, and subtracts its size from room.
func (c *Client) readScope(ctx context.Context, method, path string, request any, room *int64) (*edgewire.Scope, []Identity, error) {
	body, err := c.call(ctx, method, path, request)
	if err != nil {
		return nil, nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, *room+1))
	if err != nil {
		return nil, nil, err
	}
	if *room -= int64(len(text)); *room < 0 {
		return nil, nil, fmt.Errorf("the identities and twins of the gateway's devices exceed %d MiB; move some child devices to another gateway", maxScopeBytes>>20)
	}
	var page edgewire.Scope
	if err := json.Unmarshal(text, &page); err != nil {
		return nil, nil, fmt.Errorf("the hub's response is malformed: %w", err)
	}
	identities, err := identitiesOf(&page)
	return &page, identities, err
}

func identitiesOf(page *edgewire.Scope) ([]Identity, error) {
	list := make([]Identity, 0, len(page.Devices)+len(page.Modules))
	statuses := make(map[string]device.Status, len(page.Devices))
	add := func(id device.Identity, auth edgewire.Authentication, twin []byte) error {
		out := Identity{Identity: id, Twin: twin}
		if err := errors.Join(id.Ref().Valid(), out.setAuthentication(auth)); err != nil {
			return fmt.Errorf("the hub sent an invalid identity %.260q: %w", id.Ref(), err)
		}
		list = append(list, out)
		return nil
	}
	for _, d := range page.Devices {
		status, err := device.ParseStatus(d.Status)
		if err != nil {
			return nil, err
		}
		statuses[d.DeviceID] = status
		id := device.Identity{DeviceID: d.DeviceID, GenerationID: d.GenerationID, ETag: d.ETag, Status: status,
			IoTEdge: d.Capabilities.IoTEdge, DeviceScope: d.DeviceScope, ParentScopes: d.ParentScopes, Issued: issuedOf(d.Certificates)}
		if err := add(id, d.Authentication, d.Twin); err != nil {
			return nil, err
		}
	}
	for _, m := range page.Modules {
		id := device.Identity{DeviceID: m.DeviceID, ModuleID: m.ModuleID, GenerationID: m.GenerationID, ETag: m.ETag, ManagedBy: m.ManagedBy, Status: statuses[m.DeviceID]}
		if err := add(id, m.Authentication, m.Twin); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func (id *Identity) setAuthentication(a edgewire.Authentication) (err error) {
	if id.Auth.Type, err = device.ParseAuthType(a.Type); err != nil {
		return err
	}
	if p := a.X509Thumbprint.Primary; p != nil {
		id.Auth.PrimaryThumbprint = *p
	}
	if p := a.X509Thumbprint.Secondary; p != nil {
		id.Auth.SecondaryThumbprint = *p
	}
	if p := a.SymmetricKey.Primary; p != nil {
		if id.Keys.Primary, err = credential.ParseKey(*p); err != nil {
			return err
		}
	}
	if p := a.SymmetricKey.Secondary; p != nil {
		id.Keys.Secondary, err = credential.ParseKey(*p)
	}
	return err
}
