package scale

import (
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/gemello/gemello/api/profiles"
	"github.com/gemello/gemello/bench"
)

// Options describe a run. The names of the fields are those of the command's flags.
type Options struct {
	bench.NodesOptions
	Running           *bench.Endpoint // a node of an existing hub; nil: start a hub
	Nodes, Partitions int
	Memory            int64 // of each node in bytes; 0: the machine's memory
	SeparateLog       bool
	Pipeline, Kill    bool

	Devices, PerConnection, MethodDevices int
	Interval                              time.Duration // 0: the devices send nothing
	Scatter                               bool
	Warm, Duration, Requests              time.Duration
}

const (
	maxDevices = 100_000_000
	maxNodes   = 64
	// maxPerConnection keeps the links of a connection within the hub's limit of 8,192.
	maxPerConnection = 2500
	// maxPhase keeps a run within tokenLifetime.
	maxPhase      = 24 * time.Hour
	tokenLifetime = 4 * maxPhase
	// patience limits each wait for the hub.
	patience = 5 * time.Minute
)

// Validate returns an error that names the flag if the options cannot be run.
func (o *Options) Validate() error {
	switch {
	case o.Devices < 0 || o.Devices > maxDevices:
		return fmt.Errorf("--devices must be 0 to %d", maxDevices)
	case o.PerConnection < 1 || o.PerConnection > maxPerConnection:
		return fmt.Errorf("--per-connection must be 1 to %d", maxPerConnection)
	case o.MethodDevices < 0:
		return errors.New("--method-devices must not be negative")
	case o.Nodes < 1 || o.Nodes > maxNodes:
		return fmt.Errorf("--nodes must be 1 to %d", maxNodes)
	case o.Partitions < 1:
		return errors.New("--partitions must be at least 1")
	case o.Kill && (o.Nodes < 2 || o.Devices == 0):
		return errors.New("--kill requires at least two --nodes and one device")
	case o.Interval != 0 && o.Interval < sendEvery:
		return fmt.Errorf("--interval must be 0, or at least %s", sendEvery)
	case o.Duration < time.Millisecond || o.Duration > maxPhase:
		return errors.New("--duration must be 1ms to 24h")
	case min(o.Warm, o.Requests) < 0 || max(o.Warm, o.Requests) > maxPhase:
		return errors.New("--warm and --requests must be 0 to 24h")
	case o.Profile != "" && o.Duration > profiles.MaxDuration:
		return fmt.Errorf("with --profile, --duration must be at most %s", profiles.MaxDuration)
	}
	if _, err := exec.LookPath(o.Binary); err != nil {
		return fmt.Errorf("--binary must be a gemello binary: %w", err)
	}
	return nil
}
