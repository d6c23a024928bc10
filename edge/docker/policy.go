package docker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/allow"
)

// object is a decoded JSON object.
type object = map[string]any

// The options that affect only the container itself. Options that are in none of these lists, and
// have no case in policy.config or policy.host, need allow.OtherOptions.
var (
	harmlessConfig = strings.Fields(`ArgsEscaped AttachStderr AttachStdin AttachStdout Cmd Domainname Entrypoint
		ExposedPorts Healthcheck Hostname Image MacAddress NetworkDisabled OnBuild OpenStdin Shell StdinOnce
		StopSignal StopTimeout Tty User WorkingDir`)
	harmlessHost = strings.Fields(`AutoRemove BlkioDeviceReadBps BlkioDeviceReadIOps BlkioDeviceWriteBps
		BlkioDeviceWriteIOps BlkioWeight BlkioWeightDevice CapDrop ConsoleSize CpuCount CpuPercent CpuPeriod CpuQuota
		CpuShares CpusetCpus CpusetMems Dns DnsOptions DnsSearch GroupAdd Init KernelMemory KernelMemoryTCP Memory
		MemoryReservation MemorySwap MemorySwappiness NanoCpus PidsLimit PortBindings PublishAllPorts ReadonlyRootfs
		RestartPolicy ShmSize`)
	harmlessEndpoint = strings.Fields(`Aliases DNSNames EndpointID Gateway GlobalIPv6Address GlobalIPv6PrefixLen
		GwPriority IPAMConfig IPAddress IPPrefixLen IPv6Gateway MacAddress`)
	harmlessUlimits = strings.Fields(`as core cpu data fsize locks memlock msgqueue nofile nproc rss rttime sigpending stack`)

	checkedConfig = strings.Fields(`Env HostConfig Labels NetworkingConfig Volumes`)
	checkedHost   = strings.Fields(`Binds CapAdd Capabilities Cgroup CgroupParent CgroupnsMode DeviceCgroupRules
		DeviceRequests Devices ExtraHosts IpcMode LogConfig MaskedPaths Mounts NetworkMode OomKillDisable OomScoreAdj
		PidMode Privileged ReadonlyPaths Runtime SecurityOpt Sysctls Tmpfs UTSMode Ulimits UsernsMode VolumeDriver VolumesFrom`)
)

// policy checks createOptions against edge.allow. It keeps the first error.
//
// The check is safe only if the engine reads the options as the policy does. Engines match member
// names without case, and merge members that occur twice. So the policy gives every member that it
// knows its usual spelling and rejects a second spelling, and the driver sends the checked values
// rather than the original text. Podman also joins some values with ':' or ',' and parses the
// result again, so these characters count as an attempt to mount something.
type policy struct {
	allowed allow.List
	err     error
}

// checkOptions returns the decoded createOptions, or an error if they are malformed or not allowed.
// The result always has an object as HostConfig.
func checkOptions(options json.RawMessage, allowed allow.List) (object, error) {
	var root object
	d := json.NewDecoder(bytes.NewReader(options))
	d.UseNumber()
	if err := d.Decode(&root); err != nil && len(options) > 0 {
		return nil, manifest.Unreadable("settings.createOptions must hold a JSON object")
	}
	p := policy{allowed: allowed}
	root = p.config(root)
	return root, p.err
}

func (p *policy) config(v object) object {
	config := p.members("", v, slices.Concat(harmlessConfig, checkedConfig)...)
	config["HostConfig"] = p.host(config["HostConfig"])
	for _, name := range names(config) {
		switch v := config[name]; name {
		case "HostConfig":
		case "Env":
			// For a name without a value, Podman copies the variable from the engine's environment.
			if slices.ContainsFunc(p.texts(name, v), func(s string) bool { return strings.Index(s, "=") < 1 }) {
				p.malformed(name, "a list of NAME=value")
			}
		case "Labels":
			// Podman splits NAME=value at the first '=', so such a name could replace a label of the gateway.
			if slices.ContainsFunc(names(p.object(name, v)), func(s string) bool { return strings.Contains(s, "=") }) {
				p.malformed(name, "an object whose names do not contain '='")
			}
		case "Volumes":
			p.needIf(slices.ContainsFunc(names(p.object(name, v)), hasSeparator), name, allow.Binds)
		case "NetworkingConfig":
			networking := p.members(name, v, "EndpointsConfig")
			p.needIf(!only(networking, "EndpointsConfig"), name, allow.OtherOptions)
			at := name + ".EndpointsConfig"
			endpoints := p.object(at, networking["EndpointsConfig"])
			for _, network := range names(endpoints) {
				p.network(at, network)
				p.endpoint(at, endpoints[network])
			}
			config[name] = networking
		default:
			// Docker also accepts the members of HostConfig at this level.
			p.needIf(!slices.Contains(harmlessConfig, name) && !isZero(v), name, allow.OtherOptions)
		}
	}
	return config
}

func (p *policy) host(v any) object {
	host := p.members("HostConfig", v, slices.Concat(harmlessHost, checkedHost)...)
	for _, name := range names(host) {
		at := "HostConfig." + name
		switch v := host[name]; name {
		case "Privileged", "Runtime", "Sysctls", "CgroupParent", "OomKillDisable":
			p.needIf(!isEmpty(v), at, allow.Privileged)
		case "MaskedPaths", "ReadonlyPaths": // an empty list removes the engine's defaults
			p.needIf(v != nil, at, allow.Privileged)
		case "OomScoreAdj":
			p.needIf(strings.HasPrefix(fmt.Sprint(v), "-"), at, allow.Privileged)
		case "SecurityOpt":
			for _, option := range p.texts(at, v) {
				p.needIf(!slices.Contains([]string{"no-new-privileges", "no-new-privileges:true", "no-new-privileges=true"}, option), at, allow.Privileged)
			}
		case "CapAdd", "Capabilities":
			for _, capability := range p.texts(at, v) {
				p.need(at, allow.Capabilities, capability)
			}
		case "Devices":
			for _, device := range p.list(at, v) {
				p.need(at, allow.Devices, p.text(at, p.members(at, device, "PathOnHost")["PathOnHost"]))
			}
		case "DeviceCgroupRules", "DeviceRequests":
			p.needIf(!isEmpty(v), at, allow.Devices)
		case "Binds":
			for _, bind := range p.texts(at, v) {
				p.bind(at, bind)
			}
		case "Mounts":
			for _, mount := range p.list(at, v) {
				p.mount(at, mount)
			}
		case "Tmpfs":
			p.tmpfs(at, v)
		case "VolumesFrom", "VolumeDriver":
			p.needIf(!isEmpty(v), at, allow.Binds)
		case "NetworkMode":
			p.network(at, p.text(at, v))
		case "PidMode", "IpcMode", "UTSMode", "UsernsMode", "CgroupnsMode", "Cgroup":
			p.needIf(!slices.Contains([]string{"", "private", "shareable", "none"}, p.text(at, v)), at, allow.HostNamespaces)
		case "Ulimits":
			for _, limit := range p.list(at, v) {
				p.ulimit(at, limit)
			}
		case "LogConfig":
			p.logs(at, v)
		case "ExtraHosts":
			p.texts(at, v)
		default:
			p.needIf(!slices.Contains(harmlessHost, name) && !isZero(v), at, allow.OtherOptions)
		}
	}
	return host
}

// network checks the name of a network. Any name may stand for the host's network, because the
// engine also finds a network by the start of its ID.
func (p *policy) network(at, name string) {
	if strings.Contains(name, ":") { // container:NAME, or Podman's ns:PATH
		p.need(at, allow.HostNamespaces, "")
	}
	p.needIf(!slices.Contains([]string{"", "default", "bridge", "none"}, name), at, allow.HostNetwork)
}

// endpoint checks the settings of the container on one network.
func (p *policy) endpoint(parent string, v any) {
	settings := p.members(parent, v, slices.Concat(harmlessEndpoint, []string{"NetworkID", "DriverOpts"})...)
	for _, name := range names(settings) {
		at := parent + "." + name
		switch v := settings[name]; name {
		case "NetworkID": // Docker prefers it to the name of the entry
			p.network(at, p.text(at, v))
		case "DriverOpts": // can set sysctls
			p.needIf(!isEmpty(v), at, allow.Privileged)
		default:
			p.needIf(!slices.Contains(harmlessEndpoint, name) && !isEmpty(v), at, allow.OtherOptions)
		}
	}
}

// ulimit checks an entry of Ulimits. Above 0, rtprio and nice let a container run ahead of the host's
// processes. Podman accepts other spellings of these names, so an unknown name is restricted too.
func (p *policy) ulimit(at string, v any) {
	limit := p.members(at, v, "Name", "Soft", "Hard")
	given := p.text(at, limit["Name"])
	name := strings.TrimPrefix(strings.ToLower(given), "rlimit_")
	off := (name == "rtprio" || name == "nice") && isZero(limit["Soft"]) && isZero(limit["Hard"])
	p.needIf(!off && !slices.Contains(harmlessUlimits, name), fmt.Sprintf("%s %q", at, given), allow.Privileged)
}

// bind checks an entry of Binds, which is SOURCE:TARGET with an optional :MODE.
func (p *policy) bind(at, bind string) {
	parts := strings.Split(bind, ":")
	if len(parts) == 2 || len(parts) == 3 && (parts[2] == "ro" || parts[2] == "rw") {
		p.source(at, parts[0], isVolumeName(parts[0]))
		return
	}
	p.need(at, allow.Binds, "")
}

func (p *policy) mount(at string, v any) {
	plain := []string{"Type", "Source", "Target", "ReadOnly", "TmpfsOptions"}
	m := p.members(at, v, plain...)
	kind, source, target := p.text(at, m["Type"]), p.text(at, m["Source"]), p.text(at, m["Target"])
	sizes := p.members(at, m["TmpfsOptions"], "SizeBytes", "Mode")
	switch {
	case !only(m, plain...) || !only(sizes, "SizeBytes", "Mode") || hasSeparator(source+target):
		p.need(at, allow.Binds, "") // the options of a volume's driver can bind any path
	case source == "" && (kind == "tmpfs" || kind == "volume"):
	case kind == "bind" || kind == "volume" && isVolumeName(source):
		p.source(at, source, kind == "volume")
	default:
		p.need(at, allow.Binds, "")
	}
}

func (p *policy) source(at, source string, volume bool) {
	if volume {
		p.need(at, allow.Volumes, source)
	} else {
		p.need(at, allow.Binds, source)
	}
}

func (p *policy) tmpfs(at string, v any) {
	harmless := []string{"", "rw", "ro", "exec", "noexec", "nosuid", "nodev", "noatime", "size", "mode", "uid", "gid", "nr_inodes"}
	for target, options := range p.object(at, v) {
		p.needIf(hasSeparator(target), at, allow.Binds)
		for option := range strings.SplitSeq(p.text(at, options), ",") {
			name, _, _ := strings.Cut(option, "=")
			p.needIf(!slices.Contains(harmless, name) || hasSeparator(option), at, allow.Binds)
		}
	}
}

// logs checks LogConfig. Other log drivers and options make the engine write to any file or socket.
func (p *policy) logs(at string, v any) {
	config := p.members(at, v, "Type", "Config")
	options := p.object(at, config["Config"])
	p.needIf(!only(config, "Type", "Config") ||
		!slices.Contains([]string{"", "json-file", "local", "journald", "none"}, p.text(at, config["Type"])) ||
		!only(options, "max-size", "max-file", "compress", "mode", "max-buffer-size"), at, allow.OtherOptions)
}

func (p *policy) needIf(condition bool, at, kind string) {
	if condition {
		p.need(at, kind, "")
	}
}

// need records an error unless edge.allow permits the kind of option for the item.
func (p *policy) need(at, kind, item string) {
	if p.err != nil || p.allowed.Permits(kind, item) {
		return
	}
	values := fmt.Sprintf("%q", kind)
	if one := kind + ":" + item; item != "" && len(item) <= 128 && allow.Check(one) == nil {
		values = fmt.Sprintf("%q or %s", one, values)
	}
	p.err = fmt.Errorf("createOptions sets %.128s, which this gateway does not allow; to allow it, add %s to edge.allow in the gateway's configuration", at, values)
}

func (p *policy) malformed(at, want string) {
	if p.err == nil {
		p.err = manifest.Unreadable("%.128s in createOptions must be %s", at, want)
	}
}

// members returns a copy of an object, in which the known names have their usual spelling.
func (p *policy) members(at string, v any, known ...string) object {
	given, out := p.object(at, v), object{}
	for _, name := range names(given) {
		usual := name
		// EqualFold is the rule of Go's JSON decoder, which both engines use.
		if i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, name) }); i >= 0 {
			usual = known[i]
		}
		if _, twice := out[usual]; twice {
			p.malformed(strings.TrimPrefix(at+"."+usual, "."), "given only once; names are compared without case, also for edge.allow")
		}
		out[usual] = given[name]
	}
	return out
}

func (p *policy) object(at string, v any) object { return as[object](p, at, v, "an object") }
func (p *policy) list(at string, v any) []any    { return as[[]any](p, at, v, "a list") }
func (p *policy) text(at string, v any) string   { return as[string](p, at, v, "a string") }

// texts returns a list of strings. Like Docker, it accepts a single string in place of a list.
func (p *policy) texts(at string, v any) []string {
	if s, ok := v.(string); ok {
		return []string{s}
	}
	var out []string
	for _, item := range p.list(at, v) {
		out = append(out, as[string](p, at, item, "a list of strings"))
	}
	return out
}

func as[T any](p *policy, at string, v any, want string) T {
	t, ok := v.(T)
	if !ok && v != nil {
		p.malformed(at, want)
	}
	return t
}

func names(o object) []string { return slices.Sorted(maps.Keys(o)) }

// only reports whether an object has no members other than the given ones, apart from nulls.
func only(o object, permitted ...string) bool {
	return !slices.ContainsFunc(names(o), func(name string) bool { return o[name] != nil && !slices.Contains(permitted, name) })
}

// isZero reports whether a value is null, false, 0 or "", which tools write for options not set.
func isZero(v any) bool { return v == nil || v == false || v == "" || v == json.Number("0") }

func isEmpty(v any) bool {
	switch v := v.(type) {
	case object:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return isZero(v)
}

func hasSeparator(s string) bool { return strings.ContainsAny(s, ":,\"\n") }

func isVolumeName(s string) bool {
	ok, _ := regexp.MatchString(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`, s)
	return ok
}
