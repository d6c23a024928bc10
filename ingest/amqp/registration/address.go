package registration

import (
	"net/url"
	"strings"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// name identifies a registration.
type name struct{ scope, id string }

// newName shortens a scope or ID that is too long, because it appears in the list of refusals. The
// result is still too long to be valid.
func newName(scope, id string) name {
	clip := func(s string) string { return strings.Clone(s[:min(len(s), enrollment.MaxID+1)]) }
	return name{clip(scope), clip(id)}
}

func (n name) String() string { return n.scope + "/registrations/" + n.id }

func (n name) equal(other name) bool {
	return strings.EqualFold(n.scope, other.scope) && enrollment.Key(n.id) == enrollment.Key(other.id)
}

// parseName reads SCOPE/registrations/ID. Java's SDK puts a slash before it, and the C SDK a scheme
// and a host.
func parseName(address string) (n name, ok bool) {
	if _, rest, found := strings.Cut(address, "://"); found {
		_, address, _ = strings.Cut(rest, "/")
	}
	parts := strings.SplitN(strings.Trim(address, "/"), "/", 4)
	// devices/registrations/twin is a link of a device that is named registrations.
	if len(parts) != 3 || !strings.EqualFold(parts[1], "registrations") || strings.EqualFold(parts[0], "devices") {
		return n, false
	}
	if id, err := url.PathUnescape(parts[2]); err == nil {
		parts[2] = id
	}
	return newName(parts[0], parts[2]), true
}

// parseUser reads the user name of SASL PLAIN. The user names of devices contain "@sas.".
func parseUser(user string) (n name, ok bool) {
	if strings.Contains(user, "@sas.") {
		return n, false
	}
	return parseName(user)
}

// parseLink reads the address of a link at the server's end.
func parseLink(a *codec.Attach) (n name, ok bool) {
	switch {
	case a.Receiver && a.Source != nil:
		return parseName(a.Source.Address)
	case !a.Receiver && a.Target != nil:
		return parseName(a.Target.Address)
	}
	return n, false
}
