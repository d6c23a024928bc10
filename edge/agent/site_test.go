package agent

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/builtin"
	"github.com/gemello/gemello/internal/pause"
)

// site is everything around an agent: real twins, and a hub, a router and a driver that record what
// they are told. It runs in the virtual time of package synctest.
type site struct {
	t       *testing.T
	file    string
	sealer  *credential.Sealer
	agent   *Agent
	stop    func()
	changed signal

	mu          sync.Mutex
	twins       map[string]*device.Twin // on the gateway
	ahead       map[string]int64        // how many versions the hub has that the gateway lacks
	offline     bool
	patches     map[string]int
	steps       []string // what the agent has done
	routes      string
	recreated   string // the module whose identity has a new generation
	keyErr      error  // of ModuleKey
	identities  []string
	instances   map[string]*instance
	broken      map[string]string // by image: the step that fails
	connections []Connection
	store       Store
}

func withSite(t *testing.T, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		sealer, err := credential.NewSealer(bytes.Repeat([]byte{1}, 32), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		s := &site{
			t: t, file: filepath.Join(t.TempDir(), "deployment"), sealer: sealer,
			twins: map[string]*device.Twin{manifest.AgentID: new(device.NewTwin()), manifest.HubID: new(device.NewTwin())},
			ahead: map[string]int64{}, patches: map[string]int{}, instances: map[string]*instance{}, broken: map[string]string{},
		}
		s.start()
		defer func() { s.stop() }()
		test(s)
	})
}

func (s *site) start() {
	s.agent = New(Options{
		DeviceID: "gw", HubHostname: "hub.example", GatewayHostname: "gw.site", Version: "1.2.3", File: s.file, Sealer: s.sealer,
		Connect: func(module string, _ builtin.Handler) Client { return client{s, module} },
		Hub:     s, Identities: s, Sockets: sockets{}, Drivers: map[manifest.Type]driver.Driver{manifest.Docker: s},
		CompileRoutes: s.compile,
		Connections: func() (c []Connection, changed <-chan struct{}) {
			s.with(func() { c, changed = s.connections, s.changed.next() })
			return c, changed
		},
		Store: func() (store Store, changed <-chan struct{}) {
			s.with(func() { store, changed = s.store, s.changed.next() })
			return store, changed
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.agent.Run(ctx) })
	s.stop = func() { cancel(); running.Wait() }
	s.pass(2 * time.Second)
}

func (s *site) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) change(f func()) {
	s.with(f)
	s.changed.fire()
}

// pass lets virtual time go by.
func (s *site) pass(d time.Duration) {
	pause.For(s.t.Context(), d)
	synctest.Wait()
}

func (s *site) step(format string, args ...any) {
	s.with(func() { s.steps = append(s.steps, fmt.Sprintf(format, args...)) })
}

// expectSteps checks what the agent has done since the last call.
func (s *site) expectSteps(want string) {
	s.t.Helper()
	if got := s.takeSteps(); got != want {
		s.t.Fatalf("steps:\n got %s\nwant %s", got, want)
	}
}

func (s *site) takeSteps() (steps string) {
	s.with(func() { steps, s.steps = strings.Join(s.steps, ", "), nil })
	return steps
}

func (s *site) setDesired(module, doc string) {
	s.change(func() {
		change := &device.TwinChange{Replace: true, Body: []byte(`{"properties":{"desired":` + doc + `}}`)}
		if _, err := s.twins[module].Apply(change, time.Now()); err != nil {
			s.t.Fatal(err)
		}
		s.ahead[module] = 0
	})
}

// agentDoc returns a deployment of modules given as "name=image", which start in that order.
func agentDoc(modules ...string) string {
	for i, m := range modules {
		name, image, _ := strings.Cut(m, "=")
		modules[i] = fmt.Sprintf(`%q:{"type":"docker","startupOrder":%d,"env":{"TOKEN":{"value":"t0ps3cret"},"IOTEDGE_MODULEID":{"value":"x"}},"settings":{"image":%q}}`, name, i, image)
	}
	return `{"schemaVersion":"1.1","runtime":{"settings":{"registryCredentials":{"r":{"address":"docker.io","username":"u","password":"hunter2"}}}},
		"systemModules":{"edgeAgent":{"settings":{"image":"agent:1"}},"edgeHub":{"settings":{"image":"hub:1"}}},"modules":{` + strings.Join(modules, ",") + "}}"
}

func hubDoc(route string) string {
	return `{"schemaVersion":"1.1","routes":{"` + route + `":"FROM /messages/* INTO $upstream"}}`
}

func (s *site) deploy(route string, modules ...string) {
	s.setDesired(manifest.HubID, hubDoc(route))
	s.setDesired(manifest.AgentID, agentDoc(modules...))
	s.pass(1500 * time.Millisecond)
}

// reported returns the value at a path such as "modules.a.exitCode", or the whole JSON for "".
func (s *site) reported(module, path string) string {
	var text []byte
	s.with(func() { text = s.twins[module].Reported.AppendDocument(nil) })
	if path == "" {
		return string(text)
	}
	var value any
	_ = json.Unmarshal(text, &value)
	for name := range strings.SplitSeq(path, ".") {
		parent, _ := value.(object)
		value = parent[name]
	}
	return fmt.Sprint(value)
}

// expectReported checks pairs of a path and its value.
func (s *site) expectReported(module string, pairs ...string) {
	s.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got := s.reported(module, pair[0]); got != pair[1] {
			s.t.Fatalf("%s reports %s = %s, want %s\n%s", module, pair[0], got, pair[1], s.reported(module, ""))
		}
	}
}

// expectOutcome checks the status that a twin reports for its current desired properties.
func (s *site) expectOutcome(module string, code int, text string) {
	s.t.Helper()
	var version int64
	s.with(func() { version = s.twins[module].Desired.Version })
	s.expectReported(module, "lastDesiredVersion", fmt.Sprint(version), "lastDesiredStatus.code", fmt.Sprint(code))
	if got := s.reported(module, "lastDesiredStatus.description"); !strings.Contains(got, text) {
		s.t.Fatalf("%s reports %q, want %q", module, got, text)
	}
}

func (s *site) patchCount(module string) (n int) {
	s.with(func() { n = s.patches[module] })
	return n
}

func (s *site) instance(name string) (i *instance) {
	s.with(func() { i = s.instances[name] })
	return i
}

type client struct {
	s      *site
	module string
}

func (client) Run(context.Context) {}

func (c client) Twin(context.Context) (twin builtin.Twin, _ error) {
	c.s.with(func() {
		t := c.s.twins[c.module]
		var sections struct{ Desired, Reported json.RawMessage }
		_ = json.Unmarshal(t.AppendDeviceView(nil), &sections)
		twin = builtin.Twin{Desired: sections.Desired, Reported: sections.Reported}
	})
	return twin, nil
}

func (c client) NextDesired(ctx context.Context, seen builtin.Twin) (twin builtin.Twin, err error) {
	err = pause.Until(ctx, func() (bool, <-chan struct{}) {
		changed := c.s.changed.next()
		twin, _ = c.Twin(ctx)
		return !bytes.Equal(twin.Desired, seen.Desired), changed
	})
	return twin, err
}

func (c client) PatchReported(_ context.Context, patch []byte) (err error) {
	c.s.with(func() {
		c.s.patches[c.module]++
		if _, err = c.s.twins[c.module].ApplyReported(patch, time.Now()); err != nil {
			c.s.t.Errorf("the twin refuses a report: %v", err)
		}
	})
	return err
}

func (s *site) DesiredVersion(ctx context.Context, module string) (version int64, err error) {
	err = pause.Until(ctx, func() (online bool, changed <-chan struct{}) {
		changed = s.changed.next()
		s.with(func() { online, version = !s.offline, s.twins[module].Desired.Version+s.ahead[module] })
		return online, changed
	})
	return version, err
}

func (s *site) EnsureModules(_ context.Context, modules []string) (err error) {
	s.with(func() {
		missing := slices.DeleteFunc(slices.Clone(modules), func(m string) bool { return slices.Contains(s.identities, m) })
		if len(missing) > 0 && s.offline {
			err = errors.New("offline")
		} else if len(missing) > 0 {
			s.identities, s.steps = append(s.identities, missing...), append(s.steps, fmt.Sprint("identities ", missing))
		}
	})
	return err
}

func (s *site) RefreshModules(ctx context.Context, modules []string) error {
	return s.EnsureModules(ctx, modules)
}

func (s *site) PruneModules(ctx context.Context, keep []string) error {
	if s.fails(manifest.Module{Image: "identities"}, "hang") {
		<-ctx.Done()
		return ctx.Err()
	}
	s.step("keep identities %v", keep)
	return nil
}

func (s *site) ModulesChanged() <-chan struct{} { return s.changed.next() }

func (s *site) ModuleKey(_ context.Context, module string) (generation string, _ credential.Key, err error) {
	s.with(func() { generation, err = map[bool]string{false: "42", true: "43"}[module == s.recreated], s.keyErr })
	return generation, credential.Key{}, err
}

type sockets struct{}

func (sockets) Open(module string) (string, error) { return "/run/" + module + ".sock", nil }

func (sockets) Keep([]string) error { return nil }

func (s *site) compile(h *manifest.Hub) (func(context.Context) error, error) {
	name := "default"
	if h != nil {
		name = h.Routes[0].Name
	}
	if name == "bad" {
		return nil, errors.New(`route "bad": unknown function`)
	}
	return func(context.Context) error {
		var changed bool
		s.with(func() { changed, s.routes = s.routes != name, name })
		if changed {
			s.step("routes %s", name)
		}
		return nil
	}, nil
}

func (s *site) breaks(image, step string) { s.with(func() { s.broken[image] = step }) }

func (s *site) fails(m manifest.Module, step string) (fails bool) {
	s.with(func() { fails = s.broken[m.Image] == step })
	return fails
}

func (s *site) Check(m manifest.Module) error {
	if s.fails(m, "check") {
		return errors.New("privileged mode needs edge.allow")
	}
	return nil
}

func (s *site) Prepare(ctx context.Context, m manifest.Module, registries manifest.Registries) error {
	s.step("pull %s", m.Image)
	if s.fails(m, "hang") {
		<-ctx.Done()
		return ctx.Err()
	}
	if r, _ := registries.For(m.Image); s.fails(m, "pull") {
		return fmt.Errorf("the registry refuses %s:%s", r.Username, r.Password)
	}
	return nil
}

func (s *site) Start(ctx context.Context, spec driver.Spec) (driver.Instance, error) {
	s.step("start %s", spec.Module.Image)
	if s.fails(spec.Module, "slow") {
		pause.For(ctx, 10*time.Second)
	}
	if s.fails(spec.Module, "start") {
		return nil, errors.New("the port is taken")
	}
	i := &instance{s: s, spec: spec, exited: make(chan struct{})}
	if s.fails(spec.Module, "setup") {
		i.warning = "the password hunter2 is wrong"
	}
	if s.fails(spec.Module, "run") {
		i.exit(3)
	}
	s.with(func() { s.instances[spec.Module.Name] = i })
	return i, nil
}

func (s *site) Remove(_ context.Context, name string) error {
	if s.fails(manifest.Module{Image: "engine"}, "down") {
		return errors.New("the engine does not answer")
	}
	s.step("remove %s", name)
	return nil
}

func (s *site) Recover(_ context.Context, specs []driver.Spec) (map[string]driver.Instance, error) {
	adopted := map[string]driver.Instance{}
	for _, spec := range specs {
		if old := s.instance(spec.Module.Name); s.fails(spec.Module, "survive") && old.spec.Fingerprint == spec.Fingerprint {
			adopted[spec.Module.Name] = &instance{s: s, spec: spec, exited: make(chan struct{})}
		}
	}
	return adopted, nil
}

type instance struct {
	s       *site
	spec    driver.Spec
	once    sync.Once
	code    int
	exited  chan struct{}
	lines   []driver.Line
	warning string
}

func (i *instance) Warning() string { return i.warning }

func (i *instance) exit(code int) {
	i.once.Do(func() { i.code = code; close(i.exited) })
}

func (i *instance) Wait(ctx context.Context) (driver.Exit, error) {
	select {
	case <-i.exited:
		return driver.Exit{Code: i.code}, nil
	case <-ctx.Done():
		return driver.Exit{}, ctx.Err()
	}
}

func (i *instance) Stop(context.Context, time.Duration) error {
	if i.s.fails(manifest.Module{Image: "engine"}, "down") {
		return errors.New("the engine does not answer")
	}
	i.s.step("stop %s", i.spec.Module.Image)
	i.exit(143)
	return nil
}

func (i *instance) Logs(_ context.Context, o driver.LogOptions, yield func(driver.Line) bool) error {
	lines := i.lines
	if o.Tail > 0 {
		lines = lines[max(0, len(lines)-o.Tail):]
	}
	slices.Values(lines)(yield)
	return nil
}
