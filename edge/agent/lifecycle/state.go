package lifecycle

import (
	"time"

	"github.com/gemello/gemello/device/manifest"
)

// Status is a module's runtimeStatus, as Azure IoT Edge names it.
type Status string

// The states of a module.
const (
	Unknown    Status = "unknown" // waits for its first start
	Running    Status = "running"
	BackingOff Status = "backoff" // waits for a restart
	Stopped    Status = "stopped"
	Failed     Status = "failed" // exited with an error, and its policy is not to restart it
)

// State is what is known about a module. Times are zero for what has not happened.
type State struct {
	Module       manifest.Module
	Status       Status
	Description  string // why the module does not run
	ExitCode     int    // of the last exit
	RestartCount int
	StartFailed  bool // the last start did not produce an instance

	LastStart, LastExit, LastRestart time.Time
}

// States returns the modules of the deployment in startup order.
func (m *Machine) States() []State {
	var out []State
	for _, x := range m.modules {
		if !x.dropped {
			s := x.State
			s.Status = x.status()
			out = append(out, s)
		}
	}
	return out
}

// Restarting reports whether a start of the module, or a restart that was asked for, is pending.
func (m *Machine) Restarting(name string) bool {
	x := m.find(name)
	return x != nil && !x.dropped && (x.requested || x.fresh || x.phase == starting)
}

func (x *module) status() Status {
	switch {
	case x.fresh:
		return Unknown
	case (x.phase == running || x.phase == stopping) && !x.LastStart.IsZero():
		return Running
	case x.Module.Status != manifest.Running:
		return Stopped
	case x.phase == starting || x.requested || x.restarts():
		return BackingOff
	case x.ExitCode != 0:
		return Failed
	}
	return Stopped
}
