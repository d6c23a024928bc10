package amqp

import (
	"net/url"
	"strings"

	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/internal/rowtable"
)

// place says what an address is for.
type place uint8

const (
	nowhere place = iota
	events        // telemetry of a device; for a module that receives: its inputs
	devicebound
	methods
	twin
	forwarded // batches of an edge gateway, and the answers; only connection.attachForwarded leads here
)

// identity names a device, or a module of it.
type identity struct {
	device, module string
}

func (id identity) String() string {
	if id.module == "" {
		return id.device
	}
	return id.device + "/" + id.module
}

// clone returns a copy that does not keep the address in memory from which the identity was parsed.
func (id identity) clone(into *rowtable.Strings) identity {
	return identity{into.Clone(id.device), into.Clone(id.module)}
}

// owns reports whether a link has an address of the device or module. A link forgets its address once
// a session has accepted it.
func (id identity) owns(l *peer.Link) bool {
	if l.Attach == nil {
		return false
	}
	other, _ := parseAddress(addressOf(l.Attach))
	return other == id
}

// path cuts scheme and host off an address, which may come with both, and returns its
// segments, decoded. What comes behind a "?" is left out.
func path(address string) []string {
	if _, rest, ok := strings.Cut(address, "://"); ok {
		_, rest, _ = strings.Cut(rest, "/")
		address = rest
	}
	address, _, _ = strings.Cut(address, "?")
	parts := strings.Split(strings.Trim(address, "/"), "/")
	for i, p := range parts {
		if u, err := url.PathUnescape(p); err == nil {
			parts[i] = u
		}
	}
	return parts
}

// parseAddress reads the address of a device's link (azure-iot-wire 4.3).
func parseAddress(address string) (id identity, p place) {
	parts := path(address)
	if len(parts) < 3 || !strings.EqualFold(parts[0], "devices") || parts[1] == "" {
		return id, nowhere
	}
	id.device, parts = parts[1], parts[2:]
	if len(parts) > 2 && strings.EqualFold(parts[0], "modules") && parts[1] != "" {
		id.module, parts = parts[1], parts[2:]
	}
	switch strings.ToLower(strings.Join(parts, "/")) {
	case "messages/events":
		return id, events
	case "messages/devicebound":
		return id, devicebound
	case "methods/devicebound":
		return id, methods
	case "twin":
		return id, twin
	}
	return id, nowhere
}

// parseAudience reads whom a token is for, by the name that it was put under: HOST/devices/ID,
// with a module or without, encoded or not. ok is false for one of services.
func parseAudience(name string) (id identity, ok bool) {
	parts := segmentsOf(name)
	if len(parts) < 2 || !strings.EqualFold(parts[0], "devices") || parts[1] == "" {
		return id, false
	}
	id.device = parts[1]
	if len(parts) >= 4 && strings.EqualFold(parts[2], "modules") {
		id.module = parts[3]
	}
	return id, true
}

// segmentsOf are those of an audience behind its host.
func segmentsOf(audience string) []string {
	if u, err := url.PathUnescape(audience); err == nil && !strings.Contains(audience, "/") {
		audience = u // the whole was encoded
	}
	if _, rest, found := strings.Cut(audience, "://"); found {
		audience = rest
	}
	_, rest, _ := strings.Cut(audience, "/")
	return path(rest)
}
