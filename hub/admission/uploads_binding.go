package admission

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/files/sas"
)

// UploadBindings make an upload URL end with the access of its device.
//
// The URL carries a binding under its signature: a MAC of the device's generation, the time of its
// last change of status, its keys or thumbprints, and the keys of the policy if the device signed in
// with a policy's token. For each request the blob endpoint has the MAC computed again from the
// identity as it is now. So nothing is stored, every node decides alike, and a URL stays invalid
// when its device is enabled again or another device gets the same id. The identity's etag would be
// simpler, but it also changes with harmless updates, which must not break an upload. For the same
// reason, only the certificate in use counts of those that the hub has issued.
type UploadBindings struct {
	Node     *actors.Node
	Policies *Policies
	Sealer   *credential.Sealer
	Accepts  func(netip.Addr) bool // addresses of devices
	Key      []byte                // the hub's
}

// bindingMAC is how many bytes of the MAC a binding has. The policy's name follows them.
const bindingMAC = 16

// of returns the binding for an identity; policy is "" for the device's own credential.
func (b UploadBindings) of(id *device.Identity, policy string) (string, error) {
	own, err := b.Sealer.OpenDevice(id) // the sealed bytes differ each time that a key is written
	if err != nil {
		return "", err
	}
	var shared credential.Keys
	if policy != "" {
		if p, ok := b.Policies.Policy(policy); ok && p.Permissions.Has(credential.DeviceConnect) {
			shared = p.Keys
		}
	}
	first, second := id.Auth.PrimaryThumbprint, id.Auth.SecondaryThumbprint
	if hasIssued(id) {
		first, second = id.Issued.InUse().Thumbprint, ""
	}
	h := hmac.New(sha256.New, b.Key)
	fmt.Fprintf(h, "gemello upload binding\n%d %q", id.StatusUpdated.UnixMilli(), []string{
		id.DeviceID, id.GenerationID, id.Auth.Type.String(), first, second,
		own.Primary.Reveal(), own.Secondary.Reveal(), policy, shared.Primary.Reveal(), shared.Secondary.Reveal(),
	})
	return base64.RawURLEncoding.EncodeToString(append(h.Sum(nil)[:bindingMAC], policy...)), nil
}

var errUploadRevoked = fmt.Errorf("%w: the device that requested this upload URL was deleted, disabled or revoked, or its keys have changed; request a new upload URL from the hub", sas.ErrRefused)

// Check is the blob endpoint's rest.CheckBinding. It returns when the device was created: older
// files belong to an earlier device with the same id.
func (b UploadBindings) Check(ctx context.Context, deviceID, binding string, from netip.Addr) (since time.Time, err error) {
	if !b.Accepts(from) {
		return since, fmt.Errorf("%w: the hub's ip_filter does not allow devices from %s", sas.ErrRefused, from)
	}
	raw, err := base64.RawURLEncoding.DecodeString(binding)
	if err != nil || len(raw) < bindingMAC || device.ValidID(deviceID) != nil {
		return since, errUploadRevoked
	}
	id, err := b.Node.SealedIdentity(ctx, device.Ref{Device: deviceID})
	if errors.Is(err, device.ErrNotFound) {
		return since, errUploadRevoked
	}
	if err != nil {
		return since, err
	}
	current, err := b.of(id, string(raw[bindingMAC:]))
	if err != nil {
		return since, err
	}
	if checkStatus(id) != nil || !hmac.Equal([]byte(current), []byte(binding)) {
		return since, errUploadRevoked
	}
	return id.Created(), nil
}

func (g *Hub) bindings(key []byte) UploadBindings {
	return UploadBindings{g.node, g.policies, g.sealer, g.Accepts, key}
}

// binding returns the binding for the identity that this request was admitted with.
func (r *request) binding() (string, error) {
	b := r.bindings(r.uploads.Key)
	if r.admitted.pending { // the request has made its certificate the current one
		used := *r.identity
		used.Issued = &device.Issued{Current: used.Issued.Pending}
		return b.of(&used, "")
	}
	if r.proof.policy == "" {
		return b.of(r.identity, "")
	}
	binding, err := b.of(r.identity, r.proof.policy)
	if err != nil {
		return "", err
	}
	// The policy may have got new keys since the request was admitted.
	return binding, r.proof.signedByPolicy()
}
