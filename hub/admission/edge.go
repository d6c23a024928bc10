package admission

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
	"github.com/gemello/gemello/internal/edgewire"
)

// ErrNotEdge means that a device's token is valid, but the device is not an edge device. It comes
// together with ingest.ErrUnauthorized.
var ErrNotEdge = errors.New("is not an edge device")

// Why a gateway's request is refused. They are parts of sentences.
var (
	errNotInScope = ingest.NamingOther(errors.New("is not a child of gateway"))
	errOtherEdge  = ingest.NamingOther(errors.New("is another edge device or one of its modules, so it cannot connect through gateway"))
	errEdgeToken  = errors.New("a gateway must use a SAS token that is signed with the key of the edge device or of its module $edgeHub")
)

// Edge is an edge device that has proved its identity. Its scope, for which it may act, consists of:
//
//   - the edge device and its modules;
//   - its children, which are the devices that name its scope as their parent;
//   - the modules of those children that are not edge devices themselves.
//
// A child that is an edge device is listed, but the gateway cannot act for it, and sees neither its
// keys nor its modules and children. Otherwise a stolen gateway would expose every gateway below it.
type Edge struct {
	ID         string
	Generation string
	Scope      string

	hub *Hub
}

// edge returns the Edge of a device whose token has been verified.
func (g *Hub) edge(ctx context.Context, deviceID string) (*Edge, error) {
	id, err := g.identity(ctx, device.Ref{Device: deviceID})
	switch {
	case err != nil:
		return nil, err
	case !id.IoTEdge || g.onEdge: // no gateway can connect behind a gateway
		return nil, fmt.Errorf("%w: %s %w", ingest.ErrUnauthorized, deviceID, ErrNotEdge)
	}
	return &Edge{ID: id.DeviceID, Generation: id.GenerationID, Scope: id.DeviceScope, hub: g}, nil
}

// identity reads an identity. The error for a missing one wraps ingest.ErrUnauthorized.
func (g *Hub) identity(ctx context.Context, ref device.Ref) (*device.Identity, error) {
	id, err := g.node.SealedIdentity(ctx, ref)
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	return id, IngestError(err)
}

// IsEdge reports whether a device exists and is an edge device.
func (g *Hub) IsEdge(ctx context.Context, deviceID string) (bool, error) {
	_, err := g.edge(ctx, deviceID)
	if errors.Is(err, ingest.ErrUnauthorized) {
		return false, nil
	}
	return err == nil, err
}

// AdmitEdge authenticates an HTTPS request as the edge device with the given ID. If the request is
// refused, the error wraps ingest.ErrUnauthorized.
func (g *Hub) AdmitEdge(r *http.Request, deviceID string) (*Edge, error) {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // the IP filter judges an invalid address
	return g.admitEdge(r.Context(), ingest.Credentials{Protocol: "https", DeviceID: deviceID, Token: r.Header.Get("Authorization"), Remote: remote})
}

func (g *Hub) admitEdge(ctx context.Context, c ingest.Credentials) (*Edge, error) {
	// A policy that may connect devices must not learn their keys by posing as a gateway.
	if t, err := credential.ParseToken(c.Token); err != nil || t.Policy != "" {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errEdgeToken)
	}
	_, err := Requests{Hub: g}.admitOwn(ctx, c)
	if errors.Is(err, ingest.ErrUnauthorized) {
		c.ModuleID = edgewire.HubModule
		if _, asModule := (Requests{Hub: g}).admitOwn(ctx, c); !errors.Is(asModule, ingest.ErrUnauthorized) {
			err = asModule
		}
	}
	if err != nil {
		return nil, err
	}
	return g.edge(ctx, c.DeviceID)
}

// Holds returns nil if the device owner, or its module if module is not "", is in the gateway's
// scope. Otherwise the error wraps ingest.ErrUnauthorized. Holds ignores the device's status.
func (e *Edge) Holds(owner *device.Identity, module string) error {
	switch {
	case owner.DeviceID == e.ID && owner.GenerationID == e.Generation && owner.IoTEdge:
		return nil
	case !slices.Contains(owner.Scopes(), e.Scope):
		return fmt.Errorf("%w: %s %w %s", ingest.ErrUnauthorized, owner.DeviceID, errNotInScope, e.ID)
	case module != "" && (owner.IoTEdge || slices.Contains(device.EdgeModules(), module)):
		return fmt.Errorf("%w: %s/%s %w %s", ingest.ErrUnauthorized, owner.DeviceID, module, errOtherEdge, e.ID)
	}
	return nil
}

// Member returns the identity of a device or module that is enabled and in the gateway's scope. For
// any other identity, the error wraps ingest.ErrUnauthorized. All other errors are temporary.
func (e *Edge) Member(ctx context.Context, ref device.Ref) (*device.Identity, error) {
	if err := ref.Valid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	id, err := e.hub.identity(ctx, ref)
	if err == nil {
		_, err = e.admit(ctx, id)
	}
	return id, err
}

// admit is the counterpart of verifier.verify for an identity that the gateway vouches for.
func (e *Edge) admit(ctx context.Context, id *device.Identity) (admitted, error) {
	a := admitted{auth: "device;sas", credential: "gateway " + e.ID, generation: id.GenerationID, etags: carriedState(id)}
	owner := id
	if id.ModuleID != "" {
		var err error
		if owner, err = e.hub.identity(ctx, device.Ref{Device: id.DeviceID}); err != nil {
			return admitted{}, err
		}
		if a.auth = "module;sas"; owner.DeviceID != e.ID {
			a.etags += " " + carriedState(owner)
		}
	}
	if err := e.Holds(owner, id.ModuleID); err != nil {
		return admitted{}, err
	}
	if owner.IoTEdge && owner.DeviceID != e.ID {
		// Its session would replace its uplink, and could send messages in the name of its children.
		return admitted{}, fmt.Errorf("%w: %s %w %s", ingest.ErrUnauthorized, id.Ref(), errOtherEdge, e.ID)
	}
	return a, checkStatus(owner)
}

// Keys returns the keys of an identity in the gateway's scope. The keys of edge devices, including
// the gateway itself, are withheld.
func (e *Edge) Keys(id *device.Identity) (credential.Keys, error) {
	if id.IoTEdge {
		return credential.Keys{}, nil
	}
	return e.hub.sealer.OpenDevice(id)
}

// Twin returns the twin of an identity in the gateway's scope, as that identity would read it.
func (e *Edge) Twin(doc *device.Document) []byte {
	return e.hub.deviceView(doc)
}

// admitChild authenticates a request that a gateway makes with its own token for a child. It returns
// nil and no error if the token is not that of an edge device.
func (g Requests) admitChild(ctx context.Context, c ingest.Credentials) (*request, error) {
	ref := device.Ref{Device: c.DeviceID, Module: c.ModuleID}
	t, err := credential.ParseToken(c.Token)
	if err != nil || c.Protocol != "https" || t.Named().Device == ref.Device {
		return nil, nil
	}
	c.DeviceID, c.ModuleID = t.Named().Device, ""
	e, err := g.admitEdge(ctx, c)
	if errors.Is(err, ingest.ErrUnauthorized) {
		return nil, nil
	} else if err != nil {
		return nil, ingest.NamingOther(err)
	}
	if _, err := e.Member(ctx, ref); err != nil {
		return nil, err
	}
	return &request{Hub: g.Hub, ref: ref, remote: c.Remote.String(), admitted: admitted{credential: "gateway " + e.ID}}, nil
}

// childRequest can only receive and settle commands. A child that polls over HTTPS has no session
// on the uplink through which its commands could arrive.
type childRequest struct{ *request }

var errOnlyCommands = fmt.Errorf("%w: over HTTPS, a gateway's token is valid only for a child's cloud-to-device messages and updates", ingest.ErrUnauthorized)

func (childRequest) Publish(context.Context, []ingest.Message) error { return errOnlyCommands }

func (childRequest) EndUpload(context.Context, https.UploadEnd) error { return errOnlyCommands }

func (childRequest) BeginUpload(context.Context, string) (https.Upload, error) {
	return https.Upload{}, errOnlyCommands
}
