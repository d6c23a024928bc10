package admission

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/edgewire"
)

// covers checks that a token is for the device or module that shows it.
//
// Azure's page on tokens, and Microsoft's samples for Python, used to write all of the
// audience in lower case, and programs made of them go on to do so for a device that has
// capitals in its id. The SDK for .NET encodes an id twice, so a%2Bb may stand for a+b. The
// device's own key leaves no doubt then. The key of a policy does where there is another
// device of that very name, whose token it is. If that cannot be checked, the error wraps
// device.ErrBusy.
func (g *Hub) covers(ctx context.Context, t credential.Token, ref device.Ref) error {
	spelled := ref
	if refused := t.Covers(g.hosts, audience(ref)...); refused != nil {
		spelled = device.Ref{Device: strings.ToLower(ref.Device), Module: strings.ToLower(ref.Module)}
		if spelled == ref || t.Covers(g.hosts, audience(spelled)...) != nil {
			return refused
		}
	}
	if t.Policy == "" {
		return nil
	}
	var others []device.Ref
	for _, named := range []device.Ref{spelled, t.Named()} {
		if named.Device != ref.Device {
			others = append(others, device.Ref{Device: named.Device})
		}
		if named.Module != ref.Module && named.Module != "" {
			others = append(others, device.Ref{Device: ref.Device, Module: named.Module})
		}
	}
	for _, other := range others {
		if other.Valid() != nil {
			continue
		}
		switch _, err := g.node.SealedIdentity(ctx, other); {
		case errors.Is(err, device.ErrNotFound), errors.Is(err, device.ErrModuleNotFound):
		case err != nil:
			return fmt.Errorf("cannot check whether the SAS token is meant for %s: %w%.0w", other, err, device.ErrBusy)
		default:
			return fmt.Errorf("%w: the token is not valid for %s because its resource URI (sr) also matches another identity, %s; use the exact ID in the URI and URL-encode it once", credential.ErrAudience, strings.Join(audience(ref), "/"), other)
		}
	}
	return nil
}

// coversHubModule reports whether ref is a device, and the token is for the device's module $edgeHub
// and not signed by a policy.
func (g *Hub) coversHubModule(t credential.Token, ref device.Ref) bool {
	return ref.Module == "" && t.Policy == "" && t.Covers(g.hosts, audience(device.Ref{Device: ref.Device, Module: edgewire.HubModule})...) == nil
}

// isGateway reports whether an identity is one that an edge device's gateway may sign in with.
func isGateway(ref device.Ref) bool { return ref.Module == "" || ref.Module == edgewire.HubModule }

func audience(ref device.Ref) []string {
	if ref.Module == "" {
		return []string{"devices", ref.Device}
	}
	return []string{"devices", ref.Device, "modules", ref.Module}
}
