package everyday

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
	Binary, Dir, Host string   // see bench.StartNode
	ServeArgs         []string // for Binary only, because Baseline may not know them
	Baseline          string   // another gemello binary to measure; empty: none
	Peer              bool     // also measure Mosquitto
	TLS               bool
	Rates             []int // messages per second from all devices together; 0 is an idle hub
	Devices           int
	Rounds            int
	Warm, Duration    time.Duration
	Hop               time.Duration // 0: five minutes, or half of Duration if that is shorter
	Alarms            int           // 0: alarms are not measured
	Profile           string        // the start of the names of CPU profiles; empty: none
}

const (
	maxRate    = 100_000
	maxDevices = 100_000
	maxAlarms  = 10_000
	// maxDuration keeps a run within the lifetime of the devices' tokens.
	maxDuration = 12 * time.Hour
)

// Validate returns an error that names the flag if the options cannot be run.
func (o *Options) Validate() error {
	switch {
	case o.Devices < 1 || o.Devices > maxDevices:
		return fmt.Errorf("--devices must be 1 to %d", maxDevices)
	case o.Rounds < 1:
		return errors.New("--rounds must be at least 1")
	case o.Alarms < 0 || o.Alarms > maxAlarms:
		return fmt.Errorf("--alarms must be 0 to %d", maxAlarms)
	case o.Duration < time.Millisecond || o.Duration > maxDuration:
		return fmt.Errorf("--duration must be 1ms to %s", maxDuration)
	case o.Warm < 0 || o.Warm > time.Hour:
		return errors.New("--warm must be 0 to 1h")
	case o.Hop < 0 || o.Hop > time.Hour || o.Hop%time.Second != 0:
		return errors.New("--hop must be a whole number of seconds, and at most 1h")
	case o.Profile != "" && o.Duration > profiles.MaxDuration:
		return fmt.Errorf("with --profile, --duration must be at most %s", profiles.MaxDuration)
	}
	for _, rate := range o.Rates {
		if err := o.validateRate(rate); err != nil {
			return err
		}
	}
	if o.Baseline != "" {
		if _, err := exec.LookPath(o.Baseline); err != nil {
			return fmt.Errorf("--baseline must be a gemello binary: %w", err)
		}
	}
	return nil
}

func (o *Options) validateRate(rate int) error {
	// The devices send no pings, because pings would add to the load.
	silence := o.Warm + o.Duration
	if rate > 0 {
		silence = min(silence+time.Duration(o.Alarms)*maxAlarmGap, time.Duration(o.Devices)*time.Second/time.Duration(rate))
	}
	switch {
	case rate < 0 || rate > maxRate:
		return fmt.Errorf("each of --rates must be 0 to %d, not %d", maxRate, rate)
	case rate > 0 && messagesIn(o.Duration, rate) == 0:
		return fmt.Errorf("at the rate %d, no message is sent in %s; use a longer --duration", rate, o.Duration)
	case silence > bench.KeepAlive:
		return fmt.Errorf("at the rate %d, a device would be silent for longer than its keep-alive of %s; use a shorter --duration or higher --rates", rate, bench.KeepAlive)
	}
	return nil
}

// hop returns the window's hop size. A short run gets short hops, because it waits for the last one.
func (o *Options) hop() time.Duration {
	if o.Hop > 0 {
		return o.Hop
	}
	return min(5*time.Minute, max(time.Second, (o.Duration/2).Truncate(time.Second)))
}

func messagesIn(d time.Duration, rate int) int {
	return int(int64(d) * int64(rate) / int64(time.Second))
}
