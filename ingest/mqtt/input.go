package mqtt

import (
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

var _ ingest.InputSession = (*conn)(nil)

// inputs is the state of a connection whose module receives inputs. The connection's lock guards it.
type inputs struct {
	ready   func(on bool)
	on      bool // ready was last called with true
	blocked bool // Input has returned false for lack of room
	packet  uint16
	unacked map[uint16]func(device.Outcome) // by packet ID
	resume  *time.Timer
}

const (
	// Inputs use the upper half of the packet IDs, because commands count from 1.
	inputPackets = 1 << 15
	// maxInput is the size of the largest input packet, which may exceed Limits.OutboundBytes.
	maxInput = ingest.MaxMessage + 4*ingest.MaxBag
	// resumeDelay is how long the inputs of a resumed session wait for the client to subscribe again.
	// Azure's SDKs acknowledge and discard a message that arrives before the program has set its
	// handler, and they subscribe when it does.
	resumeDelay = time.Second
)

// WatchInputs implements ingest.InputSession.
func (c *conn) WatchInputs(ready func(on bool)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Some clients acknowledge on a new connection what the previous connection delivered. The random
	// first packet ID keeps such a PUBACK from matching another message.
	c.inputs = &inputs{ready: ready, packet: uint16(rand.Uint32()), unacked: map[uint16]func(device.Outcome){}}
}

// Input implements ingest.InputSession. With QoS 1 the client's PUBACK completes the message, and
// with QoS 0 sending it does.
func (c *conn) Input(m ingest.Input, done func(device.Outcome)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := c.inputs
	filter, prefix := c.inputTopicLocked()
	if in == nil || !in.on || c.closing || prefix == "" {
		return false
	}
	topic := append(append([]byte(prefix), m.Name...), '/')
	topic = append(topic, appendSystemFirst(nil, m.Properties, c.java)...)
	size := publishSize(c.level, len(topic), len(m.Body)) + 2
	l, queued := &c.s.limits, len(c.out)+c.inWrite
	switch {
	case size > min(c.maxOut, maxInput), len(topic) > 1<<16-1:
		done(device.OutcomeReject)
	case c.unackedLocked() >= c.window, c.outItems >= l.OutboundPackets/2, queued > 0 && queued+size > l.OutboundBytes/2:
		in.blocked = true // the other half of the buffer is for twins and methods
		return false
	case c.subs.qos0&(1<<filter) != 0:
		c.publishLocked(topic, m.Body)
		done(device.OutcomeComplete)
	default:
		in.packet = (in.packet + 1) | inputPackets
		for in.unacked[in.packet] != nil || c.commands[in.packet] != "" {
			in.packet = (in.packet + 1) | inputPackets
		}
		in.unacked[in.packet] = done
		c.ensureOutLocked()
		c.out = appendPublish1(c.out, c.level, in.packet, false, topic, m.Body)
		c.limitOutLocked()
	}
	return true
}

// inputTopicLocked returns the subscription for inputs and the prefix of their topics, which is
// empty if the client has no such subscription.
func (c *conn) inputTopicLocked() (filterKind, string) {
	for _, k := range [...]filterKind{filterInputs, filterModule} {
		if !c.subs.has(k) {
			continue
		}
		prefix := c.subs.prefixes[k]
		if prefix == "" {
			prefix = c.id.usualPrefix(k)
		}
		if k == filterModule {
			prefix += "inputs/"
		}
		return k, prefix
	}
	return filterNone, ""
}

// unackedLocked counts the commands and inputs that wait for a PUBACK.
func (c *conn) unackedLocked() int {
	if c.inputs == nil {
		return len(c.commands)
	}
	return len(c.commands) + len(c.inputs.unacked)
}

// resumeInputs starts the inputs of a resumed session after resumeDelay.
func (c *conn) resumeInputs() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inputs != nil && c.resumed {
		c.inputs.resume = time.AfterFunc(resumeDelay, c.switchInputs)
	}
}

// switchInputs tells the hub if the client has begun or ceased to receive inputs.
func (c *conn) switchInputs() {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := c.inputs
	if in == nil {
		return
	}
	if in.resume != nil {
		in.resume.Stop()
	}
	if _, prefix := c.inputTopicLocked(); in.on != (prefix != "") {
		in.on = !in.on
		clear(in.unacked)
		in.ready(in.on)
	}
}

// unblockInputsLocked tells the hub that there may be room for inputs again.
func (c *conn) unblockInputsLocked() {
	if in := c.inputs; in != nil && in.on && in.blocked {
		in.blocked = false
		in.ready(true)
	}
}

// ackInput completes the input with a packet ID. It returns false if there is no such input.
func (c *conn) ackInput(id uint16) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inputs == nil || c.inputs.unacked[id] == nil {
		return false
	}
	c.inputs.unacked[id](device.OutcomeComplete)
	delete(c.inputs.unacked, id)
	c.unblockInputsLocked()
	return true
}
