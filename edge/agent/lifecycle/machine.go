package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device/manifest"
)

// The delay before a restart doubles from MinBackoff to MaxBackoff. A run that lasts for
// StableAfter resets it.
const (
	MinBackoff  = time.Second
	MaxBackoff  = 5 * time.Minute
	StableAfter = 10 * time.Minute
)

// Machine tracks the modules of one gateway. The zero value has none. It is not safe for
// concurrent use.
//
// The caller reports events (Deploy, Started, Exited, Restart), calls Next after each event and at
// the time that Next last asked for, and carries out the effects. Every start effect must be
// answered by Started, and every instance that has started by one Exited.
//
// Invariants:
//   - A name has at most one instance, and at most one effect in flight.
//   - A module whose fingerprint and status stay the same is not touched by a deployment.
//   - A deployment first stops what it replaces or drops, and only then starts modules, because a
//     new module may need the port or the device of an old module.
//   - The startup order applies only to a module's first start, and waits only until the earlier
//     starts have returned, with or without success. So a module that crashes in a loop delays
//     no other module.
//
// Times are only subtracted and compared, so with monotonic readings a clock that is set changes
// no delay.
type Machine struct {
	modules []*module // in startup order, followed by dropped modules that still have an instance
	failure error     // the first start that failed among the modules that the last Deploy changed
}

type phase int

const (
	idle phase = iota
	starting
	running
	stopping
)

type module struct {
	State
	dropped     bool   // the deployment does not have the module any more
	fingerprint string // of State.Module
	phase       phase
	replaced    bool      // the instance belongs to an earlier deployment and has to stop
	fresh       bool      // the first start for this deployment has not returned yet
	requested   bool      // a user has asked for a restart
	failures    int       // exits and failed starts since the last stable run
	due         time.Time // the earliest restart
}

// Effect tells the caller to start a module, or else to stop its instance.
type Effect struct {
	Start  bool
	Module manifest.Module
	Retry  bool // the previous start of the module failed
}

func (m *Machine) find(name string) *module {
	if i := slices.IndexFunc(m.modules, func(x *module) bool { return x.Module.Name == name }); i >= 0 {
		return m.modules[i]
	}
	return nil
}

// Deploy replaces the desired modules, which must be in startup order.
func (m *Machine) Deploy(modules []manifest.Module) {
	next := make([]*module, 0, len(modules))
	for _, want := range modules {
		x := m.find(want.Name)
		if x == nil {
			x = &module{}
		}
		fingerprint := want.Fingerprint()
		if x.dropped || x.fingerprint != fingerprint {
			*x = module{phase: x.phase, fingerprint: fingerprint}
		}
		if x.Module.Status != want.Status {
			x.replaced, x.fresh = x.phase != idle, want.Status == manifest.Running
			x.requested, x.StartFailed, x.failures = false, false, 0
		}
		x.Module = want
		next = append(next, x)
	}
	for _, x := range m.modules {
		if x.phase != idle && !slices.Contains(next, x) {
			x.dropped, x.replaced, x.fresh = true, true, false
			next = append(next, x)
		}
	}
	m.modules, m.failure = next, nil
}

// Adopt records that a module of the deployment is running already. It must precede the first Next.
func (m *Machine) Adopt(now time.Time, name string) {
	if x := m.find(name); x != nil {
		x.phase, x.fresh, x.replaced, x.LastStart = running, false, x.Module.Status != manifest.Running, now
	}
}

// Restart asks for a restart of a module, whatever its restart policy and back-off. It reports
// false if the deployment does not want the module to run.
func (m *Machine) Restart(name string) bool {
	x := m.find(name)
	if x == nil || x.dropped || x.Module.Status != manifest.Running {
		return false
	}
	// A start that is pending or in flight serves as the restart.
	x.requested = !x.fresh && x.phase != starting
	x.failures = 0
	return true
}

// Started answers a start effect. A start that has failed is repeated under every restart policy,
// because the module has not run: its engine may just not be up yet.
func (m *Machine) Started(now time.Time, name string, err error) {
	x := m.find(name)
	x.phase = running
	if err != nil {
		x.phase = idle
	}
	if x.replaced {
		x.replaced = err == nil
		m.forget(x)
		return
	}
	if x.StartFailed = err != nil; x.StartFailed {
		x.Description = "cannot start: " + err.Error()
		if x.fresh && m.failure == nil {
			m.failure = manifest.InModule(name, fmt.Errorf("cannot start: %w", err))
		}
		x.backOff(now)
	} else {
		if !x.fresh && !x.LastStart.IsZero() {
			x.RestartCount++
			x.LastRestart = now
		}
		x.LastStart, x.Description = now, ""
	}
	x.fresh = false
}

// Exited records the end of an instance, whether it was told to stop or not.
func (m *Machine) Exited(now time.Time, name string, code int, description string) {
	x := m.find(name)
	told := x.phase == stopping || x.replaced
	x.phase, x.replaced = idle, false
	m.forget(x)
	if x.LastStart.IsZero() {
		return // the instance had other settings, so its exit says nothing about this module
	}
	x.LastExit, x.ExitCode, x.Description = now, code, ""
	if told {
		return
	}
	if x.Description = fmt.Sprintf("exited with code %d", code); description != "" {
		x.Description += ": " + description
	}
	if now.Sub(x.LastStart) >= StableAfter {
		x.failures = 0
	}
	x.backOff(now)
}

// forget removes a dropped module once it has no instance.
func (m *Machine) forget(x *module) {
	if x.dropped && x.phase == idle {
		m.modules = slices.DeleteFunc(m.modules, func(y *module) bool { return x == y })
	}
}

func (x *module) backOff(now time.Time) {
	x.due = now.Add(Backoff(x.failures))
	x.failures++
}

// Backoff returns the delay after a failure that follows so many earlier failures.
func Backoff(earlier int) time.Duration { return min(MinBackoff<<min(earlier, 16), MaxBackoff) }

// restarts reports whether an idle module is started again when its back-off is over.
func (x *module) restarts() bool {
	switch {
	case x.Module.Status != manifest.Running:
		return false
	case x.StartFailed || x.Module.RestartPolicy == manifest.RestartAlways:
		return true
	}
	return x.Module.RestartPolicy != manifest.RestartNever && x.ExitCode != 0
}

// Next returns the effects that are due, and the time at which to call Next again if no event comes
// first. That time is zero if nothing is waiting.
func (m *Machine) Next(now time.Time) (effects []Effect, wake time.Time) {
	clearing := false
	for _, x := range m.modules {
		clearing = clearing || x.replaced
		if x.phase == running && (x.replaced || x.requested) {
			x.phase = stopping
			effects = append(effects, Effect{Module: x.Module})
		}
	}
	turn := int64(-1) // the startup order of the first module that has not had its first start
	for _, x := range m.modules {
		if x.fresh && turn < 0 {
			turn = x.Module.StartupOrder
		}
		switch {
		case x.phase != idle:
			continue
		case x.fresh:
			if clearing || x.Module.StartupOrder != turn {
				continue
			}
		case x.requested:
		case !x.restarts():
			continue
		case now.Before(x.due):
			if wake.IsZero() || x.due.Before(wake) {
				wake = x.due
			}
			continue
		}
		x.phase, x.requested = starting, false
		effects = append(effects, Effect{Start: true, Module: x.Module, Retry: x.StartFailed})
	}
	return effects, wake
}

// Outcome reports whether the last Deploy has been carried out: all that it replaces has stopped,
// and each new or changed module has had its first start. The error is the first of these starts
// that failed, and may come before done. A module that starts and then exits is no failure.
func (m *Machine) Outcome() (done bool, err error) {
	return !slices.ContainsFunc(m.modules, func(x *module) bool { return x.fresh || x.replaced }), m.failure
}
