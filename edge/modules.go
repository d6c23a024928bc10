package edge

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/builtin"
	"github.com/gemello/gemello/edge/docker"
	"github.com/gemello/gemello/edge/process"
	"github.com/gemello/gemello/edge/routes"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/edge/workload"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pki"
)

// modules holds the parts that run a deployment.
type modules struct {
	agent   *agent.Agent
	docker  *docker.Driver
	process *process.Driver
	drivers map[manifest.Type]driver.Driver // other parts add their drivers before openModules
}

// openModules needs the children, the routes and the forwarder.
func (g *gateway) openModules(p *hub.Parts) error {
	dir := filepath.Join(p.Data.Path, "edge")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	hubHost := g.connection.HostName
	if host, _, err := net.SplitHostPort(hubHost); err == nil {
		hubHost = host
	}
	c, address := g.config.Edge, deviceAddress(p)
	g.docker = docker.New(docker.Options{
		Engine: c.Engine, Allow: c.Allow, Gateway: hubHost + "/" + g.connection.DeviceID, Address: address,
		UsedFile: filepath.Join(dir, "engine-used"), Logger: g.logger, Metrics: p.Registerer,
	})
	g.process = process.New(process.Options{
		Programs: c.Programs, Dir: filepath.Join(dir, "modules"), Hide: privatePaths(g.config, p.Data.Path), Address: address, Now: p.Clock.Now,
	})
	if g.drivers == nil {
		g.drivers = map[manifest.Type]driver.Driver{}
	}
	g.drivers[manifest.Docker], g.drivers[manifest.Process] = g.docker, g.process
	sockets := workload.New(workload.Options{
		Dir: filepath.Join(dir, "workload"), Key: g.moduleKey, TrustBundle: func() []byte { return g.trustBundle(p) },
		Certificates: workload.Certificates{
			Modules: &pki.Issuer{Dir: filepath.Join(dir, "module-ca"), Now: p.Clock.Now},
			Gateway: p.Identity.Issue, GatewayNames: g.config.Hostnames, HubName: hubHost, Allow: c.Allow,
		},
		Sealer: p.Sealer, Logger: g.logger, Metrics: p.Registerer,
	})
	g.agent = agent.New(agent.Options{
		DeviceID: g.connection.DeviceID, HubHostname: hubHost, GatewayHostname: g.config.Hostnames[0], Version: p.Version,
		File: filepath.Join(dir, "deployment"), Sealer: p.Sealer,
		Connect: func(module string, methods builtin.Handler) agent.Client {
			return builtin.New(builtin.Options{Gateway: g.children, Module: module, Methods: methods, Logger: g.logger})
		},
		Hub: parentHub{g.uplink}, Identities: g.children, Sockets: sockets, Drivers: g.drivers, Allow: c.Allow,
		CompileRoutes: g.compileRoutes, Connections: g.connections, Store: g.store,
		Applied: func(modules []string) { g.inputs.KeepOnly(modules, g.routes.Topics()) },
		Now:     p.Clock.Now, Logger: g.logger, Metrics: p.Registerer,
	})
	g.tasks = append(g.tasks, func(ctx context.Context) error {
		defer sockets.Close()
		g.agent.Run(ctx)
		return nil
	})
	return nil
}

// deviceAddress returns the IP address on which modules reach the gateway, or the zero value if
// the gateway listens on all addresses.
func deviceAddress(p *hub.Parts) netip.Addr {
	for _, name := range []string{"mqtts", "amqps", "https"} {
		if l := p.Listeners.Named(name); l != nil && len(l.Sockets) > 0 {
			address, _ := netip.ParseAddrPort(l.Sockets[0].Addr().String())
			return address.Addr().Unmap()
		}
	}
	return netip.Addr{}
}

// privatePaths returns the files that a process module must not see.
func privatePaths(c *config.Config, data string) []string {
	paths := []string{data, c.Edge.Connection, c.TLS.Key, c.Secrets.KeyFile, c.Log.AuthFile, strings.TrimPrefix(c.Edge.Engine, "unix://")}
	paths = append(paths, docker.UsualSockets()...) // any engine gives root, also one that the gateway does not use
	for _, origin := range c.Origin {
		// A key from the configuration file has the origin FILE:LINE.
		if file, ok := strings.CutSuffix(strings.TrimRight(origin, "0123456789"), ":"); ok && !slices.Contains(paths, file) {
			paths = append(paths, file)
		}
	}
	return paths
}

func (g *gateway) moduleKey(ctx context.Context, module string) (string, []byte, error) {
	generation, key, err := g.children.ModuleKey(ctx, module)
	if err != nil {
		return "", nil, err
	}
	decoded, err := base64.StdEncoding.DecodeString(key.Reveal())
	return generation, decoded, err
}

// trustBundle returns the gateway's CA as PEM. It is empty if the certificate is publicly trusted.
func (g *gateway) trustBundle(p *hub.Parts) (bundle []byte) {
	certificates, err := p.Identity.CACertificates()
	if err != nil {
		g.logger.Warn("cannot give a module the gateway's CA certificate; the module's TLS connections to the gateway may fail", "err", err)
	}
	for _, c := range certificates {
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return bundle
}

func (g *gateway) compileRoutes(h *manifest.Hub) (apply func(context.Context) error, err error) {
	plan := routes.Default()
	if h != nil {
		plan, err = routes.Compile(*h)
	}
	if err == nil {
		err = g.inputs.CheckRoom(plan.Topics(g.config.Hub))
	}
	return func(ctx context.Context) error {
		g.inputs.KeepAll()
		return g.routes.Apply(ctx, plan)
	}, err
}

func (g *gateway) connections() ([]agent.Connection, <-chan struct{}) {
	clients, changed := g.children.Clients()
	list := make([]agent.Connection, len(clients))
	for i, c := range clients {
		list[i] = agent.Connection{ID: c.Ref.Device, Connected: c.Connected, LastConnected: c.LastConnected, LastDisconnected: c.LastDisconnected}
		if c.Ref.Module != "" {
			list[i].ID += "/" + c.Ref.Module
		}
	}
	return list, changed
}

func (g *gateway) store() (agent.Store, <-chan struct{}) {
	changed := g.forwarder.Changed()
	s := g.forwarder.Status()
	return agent.Store{Messages: s.Messages, Bytes: s.Bytes, Dropped: s.Dropped}, changed
}

// parentHub implements agent.Hub.
type parentHub struct{ *uplink.Client }

func (h parentHub) DesiredVersion(ctx context.Context, module string) (int64, error) {
	if _, err := h.Await(ctx); err != nil {
		return 0, err
	}
	identity, err := h.Identity(ctx, device.Ref{Device: h.DeviceID(), Module: module})
	if err != nil {
		return 0, err
	}
	var twin struct{ Desired json.RawMessage }
	err = json.Unmarshal(identity.Twin, &twin)
	return manifest.Version(twin.Desired), err
}
