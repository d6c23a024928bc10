package edgeapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/internal/edgewire"
)

// managedByEdge marks the modules that a gateway may delete. Azure uses the same text.
const managedByEdge = "IotEdge"

// modules creates the gateway's missing modules, and answers with the gateway and the listed modules.
// The modules have no credentials on the hub, and so can connect only through the gateway.
func (s *Server) modules(ctx context.Context, c *rest.Call, e *admission.Edge) ([]byte, error) {
	var request edgewire.ModulesRequest
	if err := c.Decode(maxBody, &request); err != nil {
		return nil, err
	}
	wanted := slices.Compact(slices.Sorted(slices.Values(request.Modules)))
	if len(wanted) > device.MaxModules {
		return nil, fmt.Errorf("a device can have at most %d modules; delete a module first%.0w", device.MaxModules, device.ErrTooManyModules)
	}
	for _, id := range wanted {
		if err := device.ValidID(id); err != nil {
			return nil, err
		}
	}
	existing, err := s.o.Node.Modules(ctx, e.ID)
	if err != nil {
		return nil, err
	}
	if request.Prune {
		if err := s.prune(ctx, existing, wanted, c.Audit); err != nil {
			return nil, err
		}
	}
	for _, id := range wanted {
		if err := s.manage(ctx, device.Ref{Device: e.ID, Module: id}, existing, c.Audit); err != nil {
			return nil, err
		}
	}
	family, err := s.family(ctx, e, e.ID)
	if err != nil {
		return nil, err
	}
	page := newPage(e, true)
	err = page.add(slices.DeleteFunc(family, func(d device.Document) bool {
		return d.Identity.ModuleID != "" && !slices.Contains(wanted, d.Identity.ModuleID)
	})...)
	return page.json(), err
}

// manage creates a module for the gateway, or hands the gateway a module that has neither credentials
// nor a manager. The hub creates such a module when a deployment has desired properties for it. If the
// hub marked the module at once, a gateway that is finishing the previous deployment would prune it.
func (s *Server) manage(ctx context.Context, ref device.Ref, existing []device.Entry, audit device.Audit) error {
	change := device.Change{Audit: audit, Wanted: device.Identity{
		DeviceID: ref.Device, ModuleID: ref.Module, ManagedBy: managedByEdge, Auth: device.Auth{Type: device.AuthNone},
	}}
	if i := slices.IndexFunc(existing, func(m device.Entry) bool { return m.Identity.ModuleID == ref.Module }); i >= 0 {
		id := &existing[i].Identity
		if id.ManagedBy != "" || id.Auth.Type != device.AuthNone || slices.Contains(device.EdgeModules(), ref.Module) {
			return nil
		}
		change.IfMatch = id.ETag
	}
	if err := s.throttle(); err != nil {
		return err
	}
	_, err := s.o.Node.PutIdentity(ctx, change)
	if errors.Is(err, device.ErrModuleExists) || errors.Is(err, device.ErrPrecondition) {
		return nil // someone else came first, and the next deployment checks the module again
	}
	return err
}

// prune deletes the modules that the gateway manages and does not want any more. A module to
// which an operator has given credentials stays.
func (s *Server) prune(ctx context.Context, existing []device.Entry, wanted []string, audit device.Audit) error {
	for _, m := range existing {
		id := &m.Identity
		if id.ManagedBy != managedByEdge || id.Auth.Type != device.AuthNone || slices.Contains(wanted, id.ModuleID) || slices.Contains(device.EdgeModules(), id.ModuleID) {
			continue
		}
		if err := s.throttle(); err != nil {
			return err
		}
		if err := s.o.Node.DeleteIdentity(ctx, id.Ref(), id.ETag, audit); err != nil && !errors.Is(err, device.ErrModuleNotFound) {
			return err
		}
	}
	return nil
}

// throttle counts one change of the registry.
func (s *Server) throttle() error {
	if wait := s.o.Hub.Limiter.Take(throttle.Registry, 1); wait > 0 {
		return &rest.Throttled{Class: throttle.Registry, Wait: wait}
	}
	return nil
}
