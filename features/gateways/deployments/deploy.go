package deployments

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
)

// Node is the part of *actors.Node that a Service uses.
type Node interface {
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
	ApplyContent(ctx context.Context, deviceID string, content []byte, a device.Audit) error
	SealPasswordsFor(ctx context.Context, deviceID string, document []byte) ([]byte, error)
	SharedSettings() *settings.Settings
}

// Service takes deployments and stores their files. Its methods are safe for concurrent use.
type Service struct {
	node     Node
	settings *settings.Settings
	now      func() time.Time
	budget   int // bytes of all stored chunks
}

// New returns the service of a node.
func New(node Node, now func() time.Time) *Service {
	return &Service{node: node, settings: node.SharedSettings(), now: now, budget: maxStoredBytes}
}

// Deploy checks a manifest, which is an object with the member modulesContent, and applies it to an
// edge device. Nothing is written unless the whole manifest passes the check.
func (s *Service) Deploy(ctx context.Context, id string, text []byte, a device.Audit) (edgeadmin.Deployed, error) {
	// Sealing comes first, because the sealed passwords count for the size of the twin.
	text, err := s.node.SealPasswordsFor(ctx, id, text)
	if err != nil {
		return edgeadmin.Deployed{}, err
	}
	out, err := s.checkSealed(ctx, id, text)
	if err != nil {
		return out, err
	}
	if len(out.MissingFiles) > 0 {
		return out, fmt.Errorf("%w: the hub has no file with the SHA-256 %s; remove the field sha256 from the manifest, and deploy it with gemello edge deploy", device.ErrArgument, out.MissingFiles[0])
	}
	if err := s.node.ApplyContent(ctx, id, text, a); err != nil {
		return out, err
	}
	agent, err := s.moduleTwin(ctx, id, manifest.AgentID)
	if err != nil {
		return out, err
	}
	hub, err := s.moduleTwin(ctx, id, manifest.HubID)
	out.AgentVersion, out.HubVersion = agent.Desired.Version, hub.Desired.Version
	return out, err
}

// Check checks a manifest as Deploy does, and writes nothing. A file that the hub lacks is no error.
func (s *Service) Check(ctx context.Context, id string, text []byte) (edgeadmin.Deployed, error) {
	text, err := s.node.SealPasswordsFor(ctx, id, text)
	if err != nil {
		return edgeadmin.Deployed{}, err
	}
	return s.checkSealed(ctx, id, text)
}

func (s *Service) checkSealed(ctx context.Context, id string, text []byte) (edgeadmin.Deployed, error) {
	out := edgeadmin.Deployed{DeviceID: id}
	gateway, err := s.node.Twin(ctx, device.Ref{Device: id})
	if err != nil {
		return out, err
	}
	if !gateway.Identity.IoTEdge {
		return out, fmt.Errorf("%w: device %s is not an edge device; create the gateway's device with gemello device create --edge", device.ErrArgument, id)
	}
	desired, err := s.outcome(ctx, id, text)
	if err != nil {
		return out, err
	}
	if err := check(desired, &out); err != nil {
		return out, err
	}
	for _, hash := range namedFiles(desired[manifest.AgentID]) {
		if _, err := s.chunks(ctx, hash); errors.Is(err, device.ErrNoObject) {
			out.MissingFiles = append(out.MissingFiles, hash)
		} else if err != nil {
			return out, err
		}
	}
	out.Warnings = append(out.Warnings, s.competitors(&gateway)...)
	err = s.predictRefusal(ctx, desired[manifest.AgentID], &out)
	return out, err
}

// moduleTwin returns the twin of a module, or an empty twin if the module does not exist.
func (s *Service) moduleTwin(ctx context.Context, id, module string) (device.Twin, error) {
	doc, err := s.node.Twin(ctx, device.Ref{Device: id, Module: module})
	if errors.Is(err, device.ErrModuleNotFound) {
		return device.NewTwin(), nil
	}
	return doc.Twin, err
}

// outcome returns the desired properties that the system modules, and the other modules in a
// manifest, would have after ApplyContent.
func (s *Service) outcome(ctx context.Context, id string, text []byte) (map[string][]byte, error) {
	content, err := (&device.Configuration{Content: text}).Deployment()
	if err != nil {
		return nil, err
	}
	if len(content) == 0 {
		return nil, fmt.Errorf("%w: the manifest must have the field modulesContent, with the desired properties of $edgeAgent and $edgeHub", device.ErrArgument)
	}
	desired := map[string][]byte{}
	for _, module := range append(device.EdgeModules(), slices.Sorted(maps.Keys(content))...) {
		if desired[module] != nil {
			continue
		}
		twin, err := s.moduleTwin(ctx, id, module)
		if err != nil {
			return nil, err
		}
		if content[manifest.AgentID].Whole && content[module].Whole {
			twin = device.NewTwin()
		}
		if patch := content[module].Desired; patch != nil {
			body, _ := json.Marshal(patch) // what was decoded can be encoded
			if _, err := twin.ApplyDesired(body, time.Time{}); err != nil {
				return nil, fmt.Errorf("the manifest does not fit into the twin of module %s: %w", module, err)
			}
		}
		desired[module] = twin.Desired.AppendDocument(nil)
	}
	return desired, nil
}

// schemaError has the status of device.ErrPrecondition, but not its text, which is about etags.
type schemaError struct{ error }

func (e schemaError) Unwrap() []error { return []error{device.ErrPrecondition, e.error} }

// check parses the desired properties of the system modules, and describes them in out.
func check(desired map[string][]byte, out *edgeadmin.Deployed) error {
	agent, agentErr := manifest.ParseAgent(desired[manifest.AgentID])
	hub, hubErr := manifest.ParseHub(desired[manifest.HubID])
	for _, err := range []error{agentErr, hubErr} {
		switch manifest.Code(err) {
		case manifest.CodeApplied, manifest.CodeEmpty: // a gateway accepts either half alone
		case manifest.CodeSchema:
			return schemaError{err}
		default:
			return fmt.Errorf("%w: %w", device.ErrArgument, err)
		}
	}
	if agentErr != nil && hubErr != nil {
		return fmt.Errorf("%w: the manifest sets no desired properties of $edgeAgent or $edgeHub", device.ErrArgument)
	}
	out.Modules, out.Routes = len(agent.Modules), len(hub.Routes)
	for _, r := range hub.Routes {
		if _, err := query.ParseEdgeRoute(r.Condition); err != nil {
			return fmt.Errorf("%w: route %.128q: invalid condition: %w", device.ErrArgument, r.Name, err)
		}
		if _, ok := agent.Module(r.Sink.Module); !ok && !r.Sink.Upstream() {
			out.Warnings = append(out.Warnings, fmt.Sprintf("route %q leads to module %q, which the deployment does not run", r.Name, r.Sink.Module))
		}
	}
	if hubErr == nil && !slices.ContainsFunc(hub.Routes, func(r manifest.Route) bool { return r.Sink.Upstream() }) {
		out.Warnings = append(out.Warnings, "no route leads to $upstream, so the gateway sends no messages to the hub")
	}
	return nil
}

// competitors warns of the automatic deployments that also write the twins of a gateway's modules.
func (s *Service) competitors(gateway *device.Document) (warnings []string) {
	var targeting map[string]json.RawMessage
	_ = json.Unmarshal([]byte(gateway.Configurations), &targeting) // empty if none targets the device
	all, _ := s.settings.Configurations()                          // a warning is not worth an error
	for _, id := range slices.Sorted(maps.Keys(targeting)) {
		c := all[id]
		if content, _ := c.Deployment(); content != nil {
			warnings = append(warnings, fmt.Sprintf("the automatic deployment %q also targets this device, and overwrites these settings when it changes", id))
		}
	}
	return warnings
}
