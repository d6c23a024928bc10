package amqp

import (
	"cmp"

	"github.com/gemello/gemello/device/credential"
)

// The Java SDK puts the token of a module under the name of the module's device, so the name does
// not say which identity will attach links. The functions in this file only choose which identity a
// token is tried for. The hub then verifies the token against that identity, and again when the
// identity attaches its first link.

// holderOf returns the identity of a token that was put under the given name. If the name is a
// device's and the token's resource is a module, that is the module of the named device.
func holderOf(name identity, token string) identity {
	if t, err := credential.ParseToken(token); err == nil && name.module == "" {
		name.module = t.Named().Module
	}
	return name
}

// isOfPolicy reports whether a token claims to be signed by a shared access policy. Such a token
// for a device is valid for the device's modules, unlike a token signed with the device's key.
func isOfPolicy(token string) bool {
	t, err := credential.ParseToken(token)
	return err == nil && t.Policy != ""
}

// tokenLocked returns the token with which an identity connects, or "" if there is none.
func (n *connection) tokenLocked(id identity) string {
	if token := cmp.Or(n.tokens[id], n.shared); token != "" {
		return token
	}
	if token := n.tokens[identity{device: id.device}]; isOfPolicy(token) {
		return token
	}
	return ""
}

// renewModules extends the sessions of the modules that depend on a device's new token.
func (n *connection) renewModules(device, token string) {
	var sessions []*deviceSession
	n.mu.Lock()
	for _, d := range n.modules[device] {
		if n.tokenLocked(d.id) == token {
			sessions = append(sessions, d)
		}
	}
	n.mu.Unlock()
	n.renewAll(sessions, token)
}
