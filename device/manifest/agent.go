package manifest

import (
	"cmp"
	"slices"
	"strings"
)

// The IDs of the two system modules, which are built into the gateway.
const (
	AgentID = "$edgeAgent"
	HubID   = "$edgeHub"
)

// MaxModules is the most modules in one deployment, besides the system modules.
const MaxModules = 50

// Agent is the desired state of $edgeAgent.
type Agent struct {
	SchemaVersion string
	Registries    Registries
	// EdgeAgent and EdgeHub are the entries of systemModules. The gateway only reports them back.
	EdgeAgent, EdgeHub SystemModule
	// Modules are in the order in which they start: by startupOrder, then by name.
	Modules []Module
}

// SystemModule is what a deployment says about a system module.
type SystemModule struct {
	Type, Version, Image string
}

// Module returns the module with the given name, and whether the deployment has it.
func (a Agent) Module(name string) (Module, bool) {
	i := slices.IndexFunc(a.Modules, func(m Module) bool { return m.Name == name })
	if i < 0 {
		return Module{}, false
	}
	return a.Modules[i], true
}

// ParseAgent reads the desired properties of $edgeAgent. The error has the code 417 if they hold no
// deployment, 412 if the schema version is unknown, and 400 otherwise.
func ParseAgent(desired []byte) (Agent, error) {
	o, err := document(AgentID, desired, "runtime", "systemModules", "modules")
	if err != nil {
		return Agent{}, err
	}
	var a Agent
	if a.SchemaVersion, err = o.schema(AgentID, "1.0", "1.1"); err != nil {
		return Agent{}, err
	}
	credentials := o.object("runtime").object("settings").object("registryCredentials")
	for _, name := range credentials.names() {
		c := credentials.object(name)
		a.Registries = append(a.Registries, Registry{Name: name, Address: c.text("address"), Username: c.text("username"), Password: c.text("password")})
	}
	system := o.object("systemModules")
	a.EdgeAgent, a.EdgeHub = systemModule(system.object("edgeAgent")), systemModule(system.object("edgeHub"))
	modules := o.object("modules")
	if *o.err != nil {
		return Agent{}, *o.err
	}
	names := modules.names()
	if len(names) > MaxModules {
		return Agent{}, Unreadable("the deployment has %d modules; at most %d are allowed", len(names), MaxModules)
	}
	for i, name := range names {
		m, err := parseModule(name, modules.members[name])
		if err != nil {
			return Agent{}, InModule(name, err)
		}
		// Routes name their source without case, so they could not tell such modules apart.
		if j := slices.IndexFunc(names[:i], func(other string) bool { return strings.EqualFold(name, other) }); j >= 0 {
			return Agent{}, InModule(name, Unreadable("the name differs only in case from module %q; rename one of them", names[j]))
		}
		a.Modules = append(a.Modules, m)
	}
	slices.SortStableFunc(a.Modules, func(x, y Module) int { return cmp.Compare(x.StartupOrder, y.StartupOrder) })
	return a, nil
}

func systemModule(o object) SystemModule {
	return SystemModule{Type: cmp.Or(o.text("type"), string(Docker)), Version: o.text("version"), Image: o.object("settings").text("image")}
}

// Registry is the account for one container registry. Printing it leaves out the password.
type Registry struct {
	Name, Address, Username string
	Password                string `json:"-"`
}

func (r Registry) String() string { return r.Username + "@" + r.Address }

// GoString keeps the password out of %#v.
func (r Registry) GoString() string { return r.String() }

// Registries are the accounts of a deployment, ordered by name.
type Registries []Registry

// For returns the account for the registry that holds an image, and whether there is one.
func (rs Registries) For(image string) (Registry, bool) {
	first, _, _ := strings.Cut(QualifyImage(image), "/")
	host := RegistryHost(first)
	for _, r := range rs {
		if RegistryHost(r.Address) == host {
			return r, true
		}
	}
	return Registry{}, false
}

// RegistryHost reduces an address such as "https://index.docker.io/v1/" to the host that image names use.
func RegistryHost(address string) string {
	address = strings.ToLower(strings.TrimSpace(address))
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	host, _, _ := strings.Cut(address, "/")
	switch host {
	case "index.docker.io", "registry-1.docker.io", "registry.hub.docker.com":
		return "docker.io"
	}
	return host
}
