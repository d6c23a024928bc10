package docker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/workload"
)

// createBody returns the body of the create call, and the fingerprint in its labels. The body is the
// module's createOptions together with the image, variables, socket, host entry, labels and log limit.
func (d *Driver) createBody(ctx context.Context, spec driver.Spec) (body object, fingerprint string, err error) {
	if body, err = checkOptions(spec.Module.CreateOptions, d.o.Allow); err != nil {
		return nil, "", err
	}
	var read policy // checkOptions has checked the types
	host := read.object("", body["HostConfig"])
	body["Image"] = spec.Module.Image

	source, target, env := workload.Mount(spec.WorkloadSocket, spec.Env)
	if strings.Contains(source, ":") {
		return nil, "", fmt.Errorf("the engine cannot mount %s; use a data directory without ':' in its path", source)
	}
	// The mount is read-only, so that the module cannot write to the gateway's disk through it.
	host["Binds"] = append(read.texts("", host["Binds"]), source+":"+target+":ro")
	body["Env"] = override(read.texts("", body["Env"]), env, "=")

	if _, err := netip.ParseAddr(spec.GatewayHostname); err != nil {
		address, err := d.gatewayAddress(ctx, read.text("", host["NetworkMode"]))
		if err != nil {
			return nil, "", err
		}
		if address != "" {
			host["ExtraHosts"] = override(read.texts("", host["ExtraHosts"]), []string{spec.GatewayHostname + ":" + address}, ":")
		}
	}
	if isEmpty(host["LogConfig"]) { // Docker's default has no limit
		host["LogConfig"] = object{"Type": "json-file", "Config": object{"max-size": "5m", "max-file": "2"}}
	}

	labels := object{}
	maps.Copy(labels, read.object("", body["Labels"]))
	labels[labelGateway], labels[labelModule] = d.o.Gateway, spec.Module.Name
	// With this label, from the options or the image, Podman's timer would restart a systemd unit that
	// another label names, as root.
	labels["io.containers.autoupdate"] = "disabled"
	body["Labels"] = labels
	// If the directory of the socket was deleted and made again, a running container still has the old one.
	text, err := json.Marshal([]any{spec.Fingerprint, body, inode(source)})
	sum := sha256.Sum256(text)
	fingerprint = hex.EncodeToString(sum[:16])
	labels[labelFingerprint] = fingerprint
	return body, fingerprint, err
}

// override returns ours after those entries of given that have other names. A name ends at separator.
func override(given, ours []string, separator string) []string {
	return append(slices.DeleteFunc(given, func(entry string) bool {
		name, _, _ := strings.Cut(entry, separator)
		return slices.ContainsFunc(ours, func(our string) bool { return strings.HasPrefix(our, name+separator) })
	}), ours...)
}

// gatewayAddress returns the address at which a container in the given network reaches the gateway,
// or "" if the container cannot have host entries.
func (d *Driver) gatewayAddress(ctx context.Context, network string) (string, error) {
	switch {
	case network == "none" || strings.HasPrefix(network, "container:"):
		return "", nil
	case d.o.Address.IsValid() && !d.o.Address.IsUnspecified():
		return d.o.Address.String(), nil
	case network == "host":
		return "127.0.0.1", nil
	}
	// An engine that does not describe itself is treated as Docker. An engine that does not answer is
	// an error: a guess could change the fingerprint, and so replace a container with its files.
	var info struct {
		SecurityOptions []string
		Rootless        bool // Podman 4.3 says it only here
	}
	engine, err := d.engine.version(ctx)
	if err == nil {
		err = d.engine.call(ctx, get("/info"), &info)
	}
	if _, answered := errors.AsType[*engineError](err); err != nil && !answered {
		return "", err
	}
	major, _, _ := strings.Cut(engine.Version, ".")
	version, _ := strconv.Atoi(major)
	rootless := info.Rootless || slices.Contains(info.SecurityOptions, "name=rootless")
	switch podman := engine.Name == "Podman"; {
	case podman && version >= 5 || !podman && !rootless:
		return "host-gateway", nil // the engine replaces this word
	case rootless: // the engine's bridge is not in the host's network namespace
		return hostAddress()
	}
	var bridge struct {
		IPAM struct{ Config []struct{ Gateway string } }
	}
	if err := d.engine.call(ctx, get("/networks/bridge"), &bridge); err == nil && len(bridge.IPAM.Config) > 0 && bridge.IPAM.Config[0].Gateway != "" {
		return bridge.IPAM.Config[0].Gateway, nil
	}
	return hostAddress()
}

// hostAddress returns the host's first IPv4 address other than loopback.
func hostAddress() (string, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("list the addresses of the host: %w", err)
	}
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			return n.IP.String(), nil
		}
	}
	return "", errors.New("the host has no address at which a container can reach the gateway; connect a network, or set HostConfig.NetworkMode to host")
}
