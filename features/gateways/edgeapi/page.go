package edgeapi

import (
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/internal/edgewire"
)

// identityBytes is about the size of an identity's JSON text without its twin.
const identityBytes = 600

// page builds a response from identities that are in the gateway's scope.
type page struct {
	edgewire.Scope
	edge  *admission.Edge
	twins bool
	bytes int // an estimate
}

func newPage(e *admission.Edge, twins bool) *page {
	return &page{Scope: edgewire.Scope{Devices: []edgewire.Device{}, Modules: []edgewire.Module{}}, edge: e, twins: twins}
}

func (p *page) add(docs ...device.Document) error {
	for i := range docs {
		id := &docs[i].Identity
		keys, err := p.edge.Keys(id)
		if err != nil {
			return err
		}
		auth := edgewire.Authentication{Type: id.Auth.Type.String()}
		auth.SymmetricKey.Primary, auth.SymmetricKey.Secondary = nullable(keys.Primary.Reveal()), nullable(keys.Secondary.Reveal())
		auth.X509Thumbprint.Primary, auth.X509Thumbprint.Secondary = nullable(id.Auth.PrimaryThumbprint), nullable(id.Auth.SecondaryThumbprint)
		var twin []byte
		if p.twins {
			twin = p.edge.Twin(&docs[i])
		}
		p.bytes += identityBytes + len(twin)
		if id.ModuleID != "" {
			p.Modules = append(p.Modules, edgewire.Module{ModuleID: id.ModuleID, DeviceID: id.DeviceID, GenerationID: id.GenerationID,
				ETag: id.ETag, ManagedBy: id.ManagedBy, Authentication: auth, Twin: twin})
			continue
		}
		p.Devices = append(p.Devices, edgewire.Device{DeviceID: id.DeviceID, GenerationID: id.GenerationID, ETag: id.ETag,
			Status: id.Status.String(), Authentication: auth, Capabilities: edgewire.Capabilities{IoTEdge: id.IoTEdge},
			DeviceScope: id.DeviceScope, ParentScopes: append([]string{}, id.ParentScopes...), Twin: twin})
		setCertificates(&p.Devices[len(p.Devices)-1], id)
	}
	return nil
}

func (p *page) json() []byte { return rest.Marshal(p.Scope) }

func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
