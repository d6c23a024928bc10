package admission

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
)

// groupDeviceCA is the group of the sessions that a CA stands for. No policy has
// such a name.
const groupDeviceCA = "\x00device CA"

// group names what the session was admitted by, "" for the device's own.
func (p *proof) group() string {
	switch {
	case p.token != "":
		return p.policy
	case p.byCA || p.origin != nil:
		return groupDeviceCA
	}
	return ""
}

// chain checks the certificates against the CAs as they are now.
func (v *verifier) chain(ref device.Ref) (until time.Time, err error) {
	return v.hub.cas.verify(v.certificates, ref.String(), v.hub.Now())
}

// policyKeys are those of the token's policy as it is now, if it may connect
// devices.
func (v *verifier) policyKeys() (credential.Keys, error) {
	p, ok := v.hub.policies.Policy(v.policy)
	if !ok || !p.Permissions.Has(credential.DeviceConnect) {
		return credential.Keys{}, fmt.Errorf("%w: policy %.64q %w", ingest.ErrUnauthorized, v.policy, errPolicy)
	}
	return p.Keys, nil
}

// signedByPolicy checks the token against its policy as it is now.
func (v *verifier) signedByPolicy() error {
	keys, err := v.policyKeys()
	if err == nil {
		_, err = v.parsedToken().Verify(keys, v.hub.Now(), ClockSkew)
	}
	return err
}

// closeIfRevoked ends a session that was admitted by a policy or a CA, if its credential has stopped
// being valid. It reports whether it did.
func (l *link) closeIfRevoked() bool {
	var err error
	switch p := l.proof.Load(); {
	case p.group() == "":
	case p.token != "":
		err = p.signedByPolicy()
	case p.origin != nil:
		err = l.cas.checkProvisioned(p.certificates, p.origin, l.Now())
	default:
		_, err = p.chain(l.ref)
	}
	if err != nil {
		l.session.Close(ingest.ReasonDisabled)
	}
	return err != nil
}

// recheck ends the sessions of a group whose credentials have stopped being valid. It visits all
// sessions, because policies and CAs change too rarely to be worth the memory of an index.
func (g *Hub) recheck(what, group string) {
	sessions, cut := 0, 0
	for _, l := range g.openLinks() {
		if l.proof.Load().group() != group {
			continue
		}
		if sessions++; l.closeIfRevoked() {
			cut++
		}
	}
	name := group
	if group == groupDeviceCA {
		name = g.cas.file
	}
	g.logger.Info("a shared access policy or device CA has changed; rechecked the connections that use it", "what", what, "name", name, "sessions", sessions, "cut", cut)
}

// VerifyShared reports whether a token is that of a policy for all devices. Each one that connects by
// it is verified again.
func (g *Hub) VerifyShared(token string, remote netip.AddrPort) error {
	if !g.Accepts(remote.Addr()) {
		return fmt.Errorf("%w %s", errFiltered, remote.Addr())
	}
	t, err := credential.ParseToken(token)
	if err != nil {
		return err
	}
	if err := (&verifier{hub: g, token: token, policy: t.Policy}).signedByPolicy(); err != nil {
		return err
	}
	return t.Covers(g.hosts, "devices")
}
