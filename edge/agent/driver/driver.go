package driver

import (
	"context"
	"time"

	"github.com/gemello/gemello/device/manifest"
)

// Driver runs the modules of one type. The agent may call it concurrently, but calls Start and
// Remove for one module name one at a time, and only while no instance of that name runs.
//
// Errors reach the reported properties, so they must not contain secrets. The agent adds the
// module's name.
type Driver interface {
	// Check reports whether the module's settings are valid and allowed, without side effects. An
	// error made by [manifest.Unreadable] is reported as 400, and any other error as 500.
	Check(m manifest.Module) error
	// Prepare fetches what Start needs, such as an image. It must not disturb a
	// running module of the same name, and must work offline if nothing is missing. The agent
	// tries again later if Prepare fails, unless the error was made by [manifest.Unreadable].
	Prepare(ctx context.Context, m manifest.Module, registries manifest.Registries) error
	// Start runs a module, and replaces whatever an earlier instance of that name has left. If the
	// fingerprint is the same, the call is a restart and should keep the module's files and logs.
	// The context limits only the call, not the life of the instance.
	Start(ctx context.Context, spec Spec) (Instance, error)
	// Remove deletes what is left of a module that the deployment has dropped. It succeeds if
	// nothing is left.
	Remove(ctx context.Context, name string) error
	// Recover is called once, before any Start, with the modules of this type in the last good
	// deployment. It may adopt instances that an earlier run of the gateway left running with the
	// same fingerprint, and returns them by name. It stops all other instances, and removes those
	// whose names are not in specs. With no specs, an engine that is not installed is no error.
	Recover(ctx context.Context, specs []Spec) (map[string]Instance, error)
}

// Spec is a module together with what the gateway gives it.
type Spec struct {
	Module manifest.Module
	// Env has "NAME=value" for the module's own variables, followed by the IOTEDGE_ variables. No
	// name occurs twice. IOTEDGE_WORKLOADURI is "unix://" followed by WorkloadSocket.
	Env []string
	// WorkloadSocket is the path of the module's socket on the host, or "" for a pipeline module.
	WorkloadSocket string
	// GatewayHostname is the name under which the module must reach the gateway.
	GatewayHostname string
	// GenerationID is the generation of the module's identity.
	GenerationID string
	// Fingerprint changes whenever the module has to be created anew.
	Fingerprint string
	// Registries has the accounts for a pull during Start.
	Registries manifest.Registries
}

// Instance is one run of a module. Its methods may be called concurrently.
type Instance interface {
	// Wait blocks until the module has exited. It returns an error if the context ends first or if
	// the driver has lost track of the module; the agent then calls Stop and counts a failure.
	Wait(ctx context.Context) (Exit, error)
	// Stop asks the module to exit, kills it after the grace period, and returns when it has
	// exited. It succeeds if the module has already exited.
	Stop(ctx context.Context, grace time.Duration) error
	// Logs passes the module's output to yield, oldest line first, and stops early if yield returns
	// false. It does not wait for more output. It also works after the module has exited, and
	// should include earlier runs with the same fingerprint.
	Logs(ctx context.Context, o LogOptions, yield func(Line) bool) error
}

// Warner is implemented by an [Instance] that can run although a part of its setup has failed.
type Warner interface {
	// Warning says what has failed, or returns "". It must not block, and its result must not change.
	Warning() string
}

// Exit says how a module ended.
type Exit struct {
	Code        int    // 0 for success, and 128 plus the number of a signal
	Description string // optional, such as "out of memory"
}

// LogOptions are hints that let a driver read less. The agent applies them again.
type LogOptions struct {
	Tail         int       // only so many of the last lines; 0 means all
	Since, Until time.Time // zero means no limit
}

// Line is one line of a module's standard output or standard error, without the line break.
type Line struct {
	Time time.Time
	Text string
}
