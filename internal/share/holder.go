package share

import (
	"net"
	"net/netip"
	"strings"
)

// Kind says how a [Holder] was identified.
type Kind string

// The kinds of holder. Only admins may use the reserved places of a pool.
const (
	KindAdmin   Kind = "admin"
	KindUser    Kind = "user"
	KindDevice  Kind = "device"
	KindAddress Kind = "address"
)

// Holder identifies a caller. All leases of equal holders count toward one share.
type Holder struct {
	Kind Kind
	Name string
}

// Admin returns the holder for a user with the admin role, or for one of the hub's own clients.
func Admin(name string) Holder { return Holder{KindAdmin, name} }

// Hub returns the holder for a kind of the hub's own work, which may use the reserved places. No user can
// have its name.
func Hub(work string) Holder { return Admin("(" + work + ")") }

// IsHub reports whether [Hub] has made the holder.
func (h Holder) IsHub() bool { return h.Kind == KindAdmin && strings.HasPrefix(h.Name, "(") }

// User returns the holder for any other user, or for a service that signs in with a policy.
func User(name string) Holder { return Holder{KindUser, name} }

// Device returns the holder for a device. Modules count toward the share of their device.
func Device(id string) Holder { return Holder{KindDevice, id} }

// Address returns the holder for a caller without credentials. The address may have a port, as
// in [net/http.Request.RemoteAddr]. All IPv6 addresses of a /64 network are one holder, because one
// customer usually owns the whole network.
func Address(address string) Holder {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return Holder{KindAddress, address} // for example, a Unix socket
	}
	if ip = ip.Unmap().WithZone(""); ip.Is6() {
		return Holder{KindAddress, netip.PrefixFrom(ip, 64).Masked().String()}
	}
	return Holder{KindAddress, ip.String()}
}

// String returns the kind and the name, such as "device pump-1".
func (h Holder) String() string { return string(h.Kind) + " " + h.Name }
