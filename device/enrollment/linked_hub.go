package enrollment

import "net/netip"

// OwnHub is the name under which the hub itself is stored. A host name would not do, because the
// configuration can change it, and a backup can be restored under another name.
const OwnHub = "."

// HostName returns the host name of a hub, given the first host name of the own hub.
func HostName(hub, own string) string {
	if hub == OwnHub {
		return own
	}
	return hub
}

// LinkedHub is a hub that devices can be assigned to.
type LinkedHub struct {
	Name     string         `json:"name"`              // OwnHub, or a host name in lower case without a port
	Address  string         `json:"address,omitempty"` // HostName of the connection string, if it has a port
	Policy   string         `json:"policy,omitempty"`
	Key      []byte         `json:"key,omitempty"` // of the policy, sealed
	CA       string         `json:"ca,omitempty"`  // PEM; empty: the system's CAs
	Weight   int            `json:"weight"`        // 0: the hub gets no new devices
	Networks []netip.Prefix `json:"networks,omitempty"`
}
