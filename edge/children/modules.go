package children

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
)

// protocolBuiltin is the protocol of the modules that run in the gateway's process.
const protocolBuiltin = "builtin"

func isSystemModule(id string) bool { return slices.Contains(device.EdgeModules(), id) }

// EnsureModules makes sure that the gateway's modules have identities on the hub and on the gateway.
// It needs the hub only for a module that the gateway does not know yet.
func (h *Hub) EnsureModules(ctx context.Context, ids []string) error {
	h.mu.Lock()
	h.modules = slices.Clone(ids)
	h.mu.Unlock()
	return h.ensureModules(ctx, ids)
}

// RefreshModules is EnsureModules, but always asks the hub, and stores the modules' current twins. The
// hub sends changes only for connected modules, and a module may first connect during an outage.
func (h *Hub) RefreshModules(ctx context.Context, ids []string) error {
	h.mu.Lock()
	h.modules = slices.Clone(ids)
	h.mu.Unlock()
	before := map[string]stamp{}
	for _, id := range ids {
		if doc, err := h.o.Node.Twin(ctx, h.module(id)); err == nil {
			before[id] = stampOf(&doc)
		} else if !isNotFound(err) {
			return err
		}
	}
	return h.fetchModules(ctx, ids, before)
}

// PruneModules deletes the identities that the gateway manages and that are not listed in keep,
// on the hub and on the gateway.
func (h *Hub) PruneModules(ctx context.Context, keep []string) error {
	h.mu.Lock()
	h.modules = slices.Clone(keep)
	h.mu.Unlock()
	if err := h.o.Uplink.PruneModules(ctx, keep); err != nil {
		return err
	}
	return h.readScope(ctx)
}

// ModulesChanged returns a channel that is closed when an identity of one of the gateway's modules is
// next created or changed.
func (h *Hub) ModulesChanged() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stored
}

// restoreModules creates the identities again that the gateway needs and that someone has deleted
// on the hub.
func (h *Hub) restoreModules(ctx context.Context) error {
	h.mu.Lock()
	ids := slices.Concat(device.EdgeModules(), h.modules)
	h.mu.Unlock()
	return h.ensureModules(ctx, ids)
}

// restoreModule is restoreModules for one identity that the hub has just reported as unknown. It
// reports whether the identity exists again. After a failure, the module's next sign-in or the next
// read of the scope tries again.
func (h *Hub) restoreModule(ref device.Ref) bool {
	h.mu.Lock()
	needed := ref.Device == h.o.DeviceID && (isSystemModule(ref.Module) || slices.Contains(h.modules, ref.Module))
	h.mu.Unlock()
	if !needed {
		return false
	}
	// The caller's context may belong to the session that the deletion ends.
	ctx, cancel := context.WithTimeout(h.ctx, requestTimeout)
	defer cancel()
	err := h.ensureModules(ctx, []string{ref.Module})
	if err != nil && h.ctx.Err() == nil {
		h.o.Logger.Warn("cannot restore a module's identity that was deleted on the hub; the module cannot connect until its identity exists again", "module", ref.Module, "err", err)
	}
	return err == nil
}

func (h *Hub) ensureModules(ctx context.Context, ids []string) error {
	var missing []string
	for _, id := range ids {
		if _, err := h.o.Node.SealedIdentity(ctx, h.module(id)); isNotFound(err) {
			missing = append(missing, id)
		} else if err != nil {
			return err
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := h.fetchModules(ctx, missing, nil); err != nil {
		return fmt.Errorf("cannot create the identities of the modules %s: %w", strings.Join(missing, ", "), err)
	}
	return nil
}

// fetchModules has the hub create the modules that it lacks, and stores all listed modules. before has
// the stamps of the copies that exist.
func (h *Hub) fetchModules(ctx context.Context, ids []string, before map[string]stamp) error {
	modules, err := h.o.Uplink.EnsureModules(ctx, ids)
	if err != nil {
		return err
	}
	defer h.noteDrift()
	for i := range modules {
		if _, err := h.store(ctx, &modules[i], cmp.Or(before[modules[i].ModuleID], absent)); err != nil {
			return err
		}
	}
	return nil
}

func (h *Hub) module(id string) device.Ref { return device.Ref{Device: h.o.DeviceID, Module: id} }

// ModuleKey returns the hub's generation ID of one of the gateway's modules, and the key with which
// the module signs in. The error wraps device.ErrModuleNotFound if the module has no identity.
func (h *Hub) ModuleKey(ctx context.Context, id string) (generationID string, key credential.Key, err error) {
	identity, err := h.o.Node.SealedIdentity(ctx, h.module(id))
	if err != nil {
		return "", key, err
	}
	keys, err := h.o.Sealer.OpenDevice(identity)
	return identity.GenerationID, keys.Primary, err
}

// ConnectModule opens a session for a module that runs in the gateway's process. It waits until the
// module has an identity. Such a module never waits for the hub.
func (h *Hub) ConnectModule(ctx context.Context, id string, s ingest.Session) (ingest.Link, error) {
	for {
		stored := h.ModulesChanged()
		_, key, err := h.ModuleKey(ctx, id)
		if err == nil {
			l, err := h.open(ctx, ingest.Credentials{Protocol: protocolBuiltin, DeviceID: h.o.DeviceID, ModuleID: id, Key: key.Reveal()}, s)
			if err != nil {
				return nil, err
			}
			return l, nil
		}
		if !isNotFound(err) {
			return nil, err
		}
		select {
		case <-stored:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

var errNoModule = errors.New("only the gateway's own modules may call direct methods through the gateway")

// MethodCaller authenticates a request that calls a direct method, and returns the module that sent
// it. The request needs the token of one of the gateway's own modules.
func (h *Hub) MethodCaller(ctx context.Context, r *http.Request) (device.Ref, error) {
	c := ingest.Credentials{Protocol: "https", Host: r.Host, Token: r.Header.Get("Authorization")}
	c.Remote, _ = netip.ParseAddrPort(r.RemoteAddr)
	token, err := credential.ParseToken(c.Token)
	if err != nil {
		return device.Ref{}, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	caller := token.Named()
	if named := r.Header.Get("x-ms-edge-moduleId"); named != "" {
		caller = device.ParseRef(named)
	}
	if caller.Device != h.o.DeviceID || caller.Module == "" || token.Policy != "" {
		return caller, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errNoModule)
	}
	c.DeviceID, c.ModuleID = caller.Device, caller.Module
	wait, cancel := context.WithTimeout(ctx, hubWait)
	defer cancel()
	_, err = h.admit(ctx, wait, c, false)
	return caller, err
}
