package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/device/password"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/agent/lifecycle"
	"github.com/gemello/gemello/edge/workload"
	"github.com/gemello/gemello/internal/pause"
)

const (
	startTimeout = 2 * time.Minute
	// A module has stopGrace to exit before it is killed, and shutdownGrace when the gateway stops.
	stopGrace     = 10 * time.Second
	shutdownGrace = 5 * time.Second
	// killTimeout is how much longer than the grace period a driver may take to stop a module.
	killTimeout = 15 * time.Second
	// stopAttempts spans about two minutes of back-off. It is limited because deployments wait for a
	// stop, and an engine that never answers again must not block them.
	stopAttempts = 8
	// lostExitCode stands for the exit code of a module that its driver has lost track of.
	lostExitCode = -1
)

// supervisor carries out the effects of a lifecycle.Machine. Each instance has a goroutine that
// starts it, waits for it and stops it, so a driver that hangs for one module delays no restart of
// another module.
type supervisor struct {
	o       *Options
	events  *events
	metrics *metrics
	changed *signal // fires after every change of the machine

	instances sync.WaitGroup

	mu         sync.Mutex // guards the following
	machine    lifecycle.Machine
	registries manifest.Registries
	runs       map[string]*run // the latest instance of each module, kept after its exit for the logs
}

type run struct {
	spec     driver.Spec
	instance driver.Instance
	stop     context.CancelFunc
}

// update applies an event to the machine.
func (s *supervisor) update(event func(now time.Time)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	event(s.o.Now())
	s.changed.fire()
}

// run carries out effects until ctx ends, and then waits until the instances have stopped.
func (s *supervisor) run(ctx context.Context) {
	defer s.instances.Wait()
	for ctx.Err() == nil {
		s.mu.Lock()
		now := s.o.Now()
		effects, wake := s.machine.Next(now)
		for _, e := range effects {
			if e.Start {
				s.instances.Go(func() { s.start(ctx, e) })
			} else {
				s.runs[e.Module.Name].stop()
			}
		}
		s.metrics.count(s.machine.States())
		changed := s.changed.next()
		s.mu.Unlock()

		var due <-chan time.Time
		if !wake.IsZero() {
			due = time.After(wake.Sub(now))
		}
		select {
		case <-changed:
		case <-due:
		case <-ctx.Done():
		}
	}
}

// deploy switches to the modules of a deployment and waits until that is done. It returns the first
// start that failed: at once if failFast is set, and otherwise after all starts.
func (s *supervisor) deploy(ctx context.Context, a manifest.Agent, failFast bool) error {
	s.update(func(time.Time) {
		s.machine.Deploy(a.Modules)
		s.registries = a.Registries
	})
	var failure error
	if err := pause.Until(ctx, func() (done bool, changed <-chan struct{}) {
		changed = s.changed.next()
		done, failure = s.outcome()
		return done || failFast && failure != nil, changed
	}); err != nil {
		return err
	}
	return failure
}

func (s *supervisor) outcome() (done bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.machine.Outcome()
}

// states returns the state of each module. The description of a running module is its warning, if any.
func (s *supervisor) states() []lifecycle.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	states := s.machine.States()
	for i, state := range states {
		if r := s.runs[state.Module.Name]; r != nil && state.Status == lifecycle.Running {
			if w, ok := r.instance.(driver.Warner); ok && w.Warning() != "" {
				states[i].Description = describe(manifest.WarningPrefix+w.Warning(), s.registries, maxModuleText)
			}
		}
	}
	return states
}

// recover takes over the modules of the last good deployment. It must precede run.
func (s *supervisor) recover(ctx context.Context, a manifest.Agent) {
	s.update(func(time.Time) {
		s.machine.Deploy(a.Modules)
		s.registries = a.Registries
	})
	for _, kind := range slices.Sorted(maps.Keys(s.o.Drivers)) {
		err := within(ctx, func(step context.Context) error {
			var specs []driver.Spec
			for _, m := range a.Modules {
				if m.Type != kind {
					continue
				}
				spec, err := s.spec(step, m)
				if err != nil {
					// Without a fingerprint the module is stopped but not removed. Its start reports the cause.
					spec = driver.Spec{Module: m}
				}
				specs = append(specs, spec)
			}
			adopted, err := s.o.Drivers[kind].Recover(step, specs)
			for _, spec := range specs {
				if instance := adopted[spec.Module.Name]; instance != nil {
					s.update(func(now time.Time) {
						s.machine.Adopt(now, spec.Module.Name)
						s.watch(ctx, spec, instance)
					})
				}
			}
			return err
		})
		if err != nil && ctx.Err() == nil {
			s.events.add(slog.LevelWarn, manifest.AgentID, "cannot look for modules that an earlier run left", "type", kind, "err", err)
		}
	}
}

// followIdentities restarts each running module whose identity has been deleted and created again.
// The module could not sign in any more with the generation ID in its environment.
func (s *supervisor) followIdentities(ctx context.Context, changed <-chan struct{}) {
	var again <-chan time.Time
	for repeats := 0; ; repeats++ {
		select {
		case <-changed:
			repeats = 0
		case <-again:
		case <-ctx.Done():
			return
		}
		changed, again = s.o.Identities.ModulesChanged(), nil
		for _, state := range s.states() {
			if !s.followIdentity(ctx, state.Module.Name) {
				again = time.After(lifecycle.Backoff(repeats))
			}
		}
	}
}

// followIdentity restarts a module that runs with an old generation ID. It reports false if it cannot
// tell yet.
func (s *supervisor) followIdentity(ctx context.Context, name string) bool {
	generation, _, err := s.o.Identities.ModuleKey(ctx, name)
	if err != nil {
		// The creation of a missing identity is announced as another change.
		return errors.Is(err, device.ErrModuleNotFound) || errors.Is(err, device.ErrNotFound)
	}
	var starting, restarts bool
	s.update(func(time.Time) {
		// A start in flight may have read the old generation ID.
		if starting = s.machine.Restarting(name); starting {
			return
		}
		running := slices.ContainsFunc(s.machine.States(), func(state lifecycle.State) bool {
			return state.Module.Name == name && state.Status == lifecycle.Running
		})
		r := s.runs[name]
		restarts = running && r != nil && r.spec.GenerationID != generation && s.machine.Restart(name)
	})
	if restarts {
		s.events.add(slog.LevelInfo, manifest.AgentID, "restarting a module because its identity was created again", "module", name)
	}
	return !starting
}

func (s *supervisor) check(m manifest.Module) error {
	d := s.o.Drivers[m.Type]
	if d == nil {
		return fmt.Errorf("this gateway cannot run modules of type %s; change the module's type in the deployment", m.Type)
	}
	return d.Check(m)
}

// prepare fetches what a module needs. The module must have passed check.
func (s *supervisor) prepare(ctx context.Context, m manifest.Module, registries manifest.Registries) error {
	ctx, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()
	err := s.o.Drivers[m.Type].Prepare(ctx, m, usable(registries))
	if r, ok := registries.For(m.Image); err != nil && m.Type == manifest.Docker && ok && password.IsSealed(r.Password) {
		return fmt.Errorf("cannot get the module's image; the password for the container registry %s was encrypted by another hub or for another registry, so deploy the password again (%w)", r.Address, err)
	}
	return err
}

// usable returns the accounts whose passwords this gateway can read.
func usable(registries manifest.Registries) manifest.Registries {
	return slices.DeleteFunc(slices.Clone(registries), func(r manifest.Registry) bool { return password.IsSealed(r.Password) })
}

// remove deletes what is left of a module that has stopped.
func (s *supervisor) remove(ctx context.Context, m manifest.Module) error {
	s.mu.Lock()
	if r := s.runs[m.Name]; r != nil && r.spec.Module.Type == m.Type {
		delete(s.runs, m.Name)
	}
	s.mu.Unlock()
	s.metrics.exits.DeleteLabelValues(m.Name)
	if d := s.o.Drivers[m.Type]; d != nil {
		return d.Remove(ctx, m.Name)
	}
	return nil
}

// start carries out a start effect.
func (s *supervisor) start(ctx context.Context, e lifecycle.Effect) {
	name := e.Module.Name
	spec, instance, err := s.launch(ctx, e)
	if err != nil && ctx.Err() != nil {
		return
	}
	s.update(func(now time.Time) {
		if err != nil {
			err = &manifest.Error{Code: manifest.Code(err), Cause: describe(err.Error(), s.registries, maxOutcomeText)}
		} else {
			s.watch(ctx, spec, instance)
		}
		s.machine.Started(now, name, err)
	})
	if err != nil {
		s.metrics.exits.WithLabelValues(name).Inc()
		s.events.add(slog.LevelWarn, manifest.AgentID, "cannot start a module", "module", name, "err", err)
		return
	}
	s.events.add(slog.LevelInfo, manifest.AgentID, "module started", "module", name)
}

func (s *supervisor) launch(ctx context.Context, e lifecycle.Effect) (driver.Spec, driver.Instance, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	s.mu.Lock()
	registries := s.registries
	s.mu.Unlock()
	if e.Retry && s.check(e.Module) == nil {
		// The image may have been deleted since the deployment. If it cannot be fetched, the start
		// reports what is missing.
		repair, cancel := context.WithTimeout(ctx, startTimeout/2)
		defer cancel()
		_ = s.prepare(repair, e.Module, registries)
	}
	spec, err := s.spec(ctx, e.Module)
	// A busy gateway is no fault of the module, and must not use up the attempts of a deployment.
	for (errors.Is(err, device.ErrBusy) || errors.Is(err, device.ErrUnavailable)) && pause.For(ctx, lifecycle.MinBackoff) {
		spec, err = s.spec(ctx, e.Module)
	}
	if err != nil {
		return spec, nil, err
	}
	spec.Registries = usable(registries)
	instance, err := s.o.Drivers[e.Module.Type].Start(ctx, spec)
	return spec, instance, err
}

// spec gives a module its identity, socket and variables. It checks the module each time, so that
// a restored module cannot keep a privilege that the gateway's configuration has withdrawn.
func (s *supervisor) spec(ctx context.Context, m manifest.Module) (driver.Spec, error) {
	spec := driver.Spec{Module: m, GatewayHostname: s.o.GatewayHostname}
	err := s.check(m)
	if err != nil {
		return spec, err
	}
	if spec.GenerationID, _, err = s.o.Identities.ModuleKey(ctx, m.Name); err != nil {
		return spec, fmt.Errorf("cannot read the module's identity: %w", err)
	}
	given := []string{
		"IOTEDGE_APIVERSION=" + workload.APIVersion,
		"IOTEDGE_AUTHSCHEME=sasToken",
		"IOTEDGE_DEVICEID=" + s.o.DeviceID,
		"IOTEDGE_GATEWAYHOSTNAME=" + s.o.GatewayHostname,
		"IOTEDGE_IOTHUBHOSTNAME=" + s.o.HubHostname,
		"IOTEDGE_MODULEGENERATIONID=" + spec.GenerationID,
		"IOTEDGE_MODULEID=" + m.Name,
	}
	if m.Type != manifest.Pipeline {
		if spec.WorkloadSocket, err = s.o.Sockets.Open(m.Name); err != nil {
			return spec, fmt.Errorf("cannot open the module's socket for the IoT Edge workload API: %w", err)
		}
		given = append(given, "IOTEDGE_WORKLOADURI=unix://"+spec.WorkloadSocket)
	}
	for _, v := range m.Env {
		if !slices.ContainsFunc(given, func(own string) bool { return strings.HasPrefix(own, v.Name+"=") }) {
			spec.Env = append(spec.Env, v.Name+"="+v.Value)
		}
	}
	spec.Env = append(spec.Env, given...)
	sum := sha256.Sum256([]byte(m.Fingerprint() + strings.Join(given, "\x00")))
	spec.Fingerprint = hex.EncodeToString(sum[:16])
	return spec, nil
}

// watch starts the goroutine that waits for an instance and stops it. The lock must be held.
func (s *supervisor) watch(ctx context.Context, spec driver.Spec, instance driver.Instance) {
	name := spec.Module.Name
	wanted, stop := context.WithCancel(ctx)
	s.runs[name] = &run{spec: spec, instance: instance, stop: stop}
	s.instances.Go(func() {
		defer stop()
		exit, err := instance.Wait(wanted)
		told := wanted.Err() != nil
		if err != nil {
			exit = end(ctx, instance, told, err)
		}
		s.update(func(now time.Time) {
			exit.Description = describe(exit.Description, s.registries, maxModuleText)
			s.machine.Exited(now, name, exit.Code, exit.Description)
		})
		level, message, details := slog.LevelInfo, "module stopped", []any{"module", name, "code", exit.Code}
		if !told {
			s.metrics.exits.WithLabelValues(name).Inc()
			message = "module exited"
		}
		if exit.Description != "" {
			details = append(details, "cause", exit.Description)
		}
		if exit.Code == lostExitCode || !told && exit.Code != 0 {
			level = slog.LevelWarn
		}
		s.events.add(level, manifest.AgentID, message, details...)
	})
}

// end stops an instance whose Wait has failed with err, either because the instance was told to
// stop or because its driver has lost track of it. It returns how the instance ended. A stop that
// fails is repeated unless ctx has ended, because a container outlives an outage of its engine's API.
func end(ctx context.Context, instance driver.Instance, told bool, err error) driver.Exit {
	grace := stopGrace
	if ctx.Err() != nil {
		grace = shutdownGrace
	}
	for attempt := 1; ; attempt++ {
		step, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace+killTimeout)
		stopErr := instance.Stop(step, grace)
		var exit driver.Exit
		if told {
			if err = stopErr; err == nil {
				exit, err = instance.Wait(step)
			}
		}
		cancel()
		if err == nil {
			return exit
		}
		if stopErr == nil || attempt == stopAttempts || !pause.For(ctx, lifecycle.Backoff(attempt-1)) {
			return driver.Exit{Code: lostExitCode, Description: err.Error()}
		}
	}
}
