package pubsub

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// The workloads.
const (
	FanIn   = "fan-in"
	FanOut  = "fan-out"
	Latency = "latency"
)

// A payload is JSON with the number of its message in hexadecimal. The publishers take the numbers in turn.
const (
	payloadStart = `{"n":"`
	emptyPayload = payloadStart + `00000000","pad":""}`
	minPayload   = len(emptyPayload)
)

// Options describe a run. The names of the fields are those of the command's flags.
type Options struct {
	Binary, Dir, Host string // see bench.StartNode
	ServeArgs         []string
	Workloads         []string
	Publishers        int  // of fan-in and latency
	Subscribers       int  // of fan-out
	Users             bool // the publishers are clients of a user instead of devices
	Window            int  // messages in flight for each publisher
	Payload           int  // bytes
	Deliveries        int  // in a round of fan-in or fan-out
	Rate              int  // messages per second in a round of latency
	Duration          time.Duration
	Rounds            int
	Peer              bool // also measure Mosquitto
	PeerWindow        int  // Mosquitto's max_inflight_messages; 0: no limit
}

// Validate returns an error that names the flag if the options cannot be run.
func (o *Options) Validate() error {
	for _, f := range []struct {
		name               string
		value, least, most int
	}{
		{"publishers", o.Publishers, 1, 4000}, {"subscribers", o.Subscribers, 1, 4000}, {"window", o.Window, 1, 1000},
		{"payload", o.Payload, minPayload, 16 << 10}, {"deliveries", o.Deliveries, 1, 100_000_000}, {"rate", o.Rate, 1, 100_000},
		{"rounds", o.Rounds, 1, 100}, {"peer-window", o.PeerWindow, 0, 1<<16 - 1},
	} {
		if f.value < f.least || f.value > f.most {
			return fmt.Errorf("--%s must be %d to %d", f.name, f.least, f.most)
		}
	}
	if o.Duration < time.Millisecond || o.Duration > 10*time.Minute {
		return errors.New("--duration must be 1ms to 10m")
	}
	if len(o.Workloads) == 0 || slices.ContainsFunc(o.Workloads, func(w string) bool { return w != FanIn && w != FanOut && w != Latency }) {
		return errors.New("--workloads must list some of fan-in, fan-out and latency")
	}
	return nil
}
