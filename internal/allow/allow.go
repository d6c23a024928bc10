package allow

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// The kinds of options that edge.allow can permit.
const (
	Privileged     = "privileged"      // privileged mode, and options that weaken the confinement
	Binds          = "binds"           // files of the host; includes Volumes
	Volumes        = "volumes"         // named volumes
	Devices        = "devices"         // device nodes and GPUs
	Capabilities   = "capabilities"    // added capabilities
	HostNetwork    = "host-network"    // the host's network, or a named network
	HostNamespaces = "host-namespaces" // any namespace of the host or of another container; includes HostNetwork
	OtherOptions   = "other-options"   // options that the gateway does not know to be harmless
)

// GatewayCertificate lets a module get a server certificate for the gateway's names.
const GatewayCertificate = "gateway-certificate"

var (
	kinds = []string{Privileged, Binds, Volumes, Devices, Capabilities, HostNetwork, HostNamespaces, OtherOptions, GatewayCertificate}
	// narrow are the kinds that can be limited to one item, as in "devices:/dev/ttyUSB0".
	narrow = []string{Binds, Volumes, Devices, Capabilities, GatewayCertificate}
)

// List is the value of edge.allow.
type List []string

// Check returns an error if a value of edge.allow has no meaning.
func Check(value string) error {
	switch kind, item, limited := strings.Cut(value, ":"); {
	case !slices.Contains(kinds, kind):
		return fmt.Errorf("the known values are %s", strings.Join(kinds, ", "))
	case limited && (item == "" || !slices.Contains(narrow, kind)):
		return fmt.Errorf("write %s without a colon", kind)
	case limited && (kind == Binds || kind == Devices) && !path.IsAbs(item):
		return errors.New("an absolute path must follow the colon")
	}
	return nil
}

// Permits reports whether the list permits a kind of option, either in general or for the item. An
// empty item needs the general permission.
//
// A path permits only itself, and nothing below it. A module could otherwise put a symbolic link
// into the directory, and the next deployment could bind the link's target.
func (l List) Permits(kind, item string) bool {
	if slices.Contains(l, kind) || kind == Volumes && slices.Contains(l, Binds) || kind == HostNetwork && slices.Contains(l, HostNamespaces) {
		return true
	}
	return item != "" && slices.ContainsFunc(l, func(value string) bool {
		permitted, ok := strings.CutPrefix(value, kind+":")
		return ok && normal(kind, permitted) == normal(kind, item)
	})
}

// normal removes differences that the engine ignores. It leaves ".." alone, whose meaning depends
// on symbolic links.
func normal(kind, item string) string {
	if kind == Capabilities {
		return strings.TrimPrefix(strings.ToUpper(item), "CAP_")
	}
	return strings.TrimSuffix(item, "/")
}
