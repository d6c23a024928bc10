package memory

import (
	"cmp"
	"fmt"
	"runtime"

	"github.com/gemello/gemello/hub/config"
)

// Shares say what each part of a node may take of its memory. They add up to
// all of it: what a part does not need, or a setting gives to another, is missing
// or left in Sessions.
type Shares struct {
	Total int64

	System   int64 // the system's: buffers of sockets, files being written, the program
	Garbage  int64 // what the collector has not taken yet
	Log      int64 // the embedded log: cache, tables in memory, requests and answers
	Stores   int64 // cache and tables in memory of all cores
	Windows  int64 // open windows, spilled to disk beyond
	Rows     int64 // made and on their way into the log
	Input    int64 // fetched ahead
	Readers  int64 // fetched ahead for readers that are behind: Event Hubs links, tail, webhooks
	Appends  int64 // messages on their way into the log
	Sessions int64 // connections, device actors and all else that grows with devices

	// These shares are 0 without mqtt.broker.
	MQTTRetained int64 // retained messages
	MQTTSessions int64 // stored sessions
	MQTTRouter   int64 // recent messages, and the subscriptions of this node's clients
}

// shareMemory divides total. The defaults of limits.window_memory and
// limits.append_bytes give way; what a user has set stands.
func shareMemory(total int64, c *config.Config) Shares {
	part := func(n, most int64) int64 { return min(total/32*n, most) }
	set := func(key string, n int64, value config.Size) int64 {
		if c.Origin[key] != "" {
			return int64(value)
		}
		return part(n, int64(value))
	}
	s := Shares{
		Total: total, System: part(4, 1<<30), Garbage: total / 32 * 6,
		Log: part(4, 448<<20), Stores: part(2, 128<<20+memtableBytes(c.Log.Partitions)), Rows: part(3, 96<<20), Input: part(2, 128<<20),
		Readers: part(1, 64<<20),
		Windows: set("limits.window_memory", 5, c.Limits.WindowMemory),
		Appends: set("limits.append_bytes", 1, c.Limits.AppendBytes),
	}
	if m := &c.MQTT; m.Broker {
		s.MQTTRetained = cmp.Or(int64(m.RetainedMemory), part(1, 256<<20))
		s.MQTTSessions = cmp.Or(int64(m.SessionMemory), part(1, 256<<20))
		s.MQTTRouter = part(1, 128<<20)
	}
	s.Sessions = total - s.System - s.Garbage - s.Log - s.Stores - s.Windows - s.Rows - s.Input - s.Readers - s.Appends - s.mqtt()
	return s
}

func (s Shares) mqtt() int64 { return s.MQTTRetained + s.MQTTSessions + s.MQTTRouter }

// memtableBytes is what the empty memtables of two stores per partition take, beyond those of the
// default 8 partitions. Without this allowance, about 100 partitions would leave no block cache.
func memtableBytes(partitions int) int64 { return int64(max(0, partitions-8)) * 2 * (256 << 10) }

// fits returns an error in words when nothing is left for devices.
func (s Shares) fits() error {
	if s.Total < config.LeastMemory {
		return fmt.Errorf("the node has %s of memory but needs at least %s; give it more memory", megabytes(s.Total), megabytes(config.LeastMemory))
	}
	if s.Sessions <= 0 && s.Sessions+s.mqtt() > 0 {
		return fmt.Errorf("the MQTT broker needs %s of the node's %s of memory and leaves none for devices; lower mqtt.retained_memory and mqtt.session_memory, or raise limits.total_memory", megabytes(s.mqtt()), megabytes(s.Total))
	}
	if s.Sessions <= 0 {
		return fmt.Errorf("the settings limits.window_memory and limits.append_bytes use up all %s of memory and leave none for devices; lower them or raise limits.total_memory", megabytes(s.Total))
	}
	return nil
}

// ceiling is the most that the runtime may have, garbage included.
//
// On a small node, the program's own pages fill nearly all of System. The collector's limit is soft,
// so such a node takes the room for overshooting it from Garbage.
func (s Shares) ceiling() int64 {
	const ampleSystem = 96 << 20
	return s.Total - s.System - min(max(ampleSystem-s.System, 0), s.Garbage/5)
}

// Live is what may be in use; beyond it the collector would run all the time.
func (s Shares) Live() int64 { return s.Total - s.System - s.Garbage }

// turns is how many cores of a kind may recover, save or close windows at a time;
// 0 leaves it to the number of processors.
func (s Shares) turns() int {
	if n := int(s.Total / (768 << 20)); n < max(2, runtime.GOMAXPROCS(0)) {
		return max(1, n)
	}
	return 0
}

func megabytes(n int64) string { return fmt.Sprintf("%d MiB", n>>20) }
