package mqtt

import (
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/ingest/mqtt/replay"
)

// This file keeps the retained messages that a bridge repeats from becoming telemetry again.

// expectReplay prepares the connection of a bridge for its repeats. It must precede CONNACK.
func (c *conn) expectReplay(msg *connect) {
	// With MQTT 5 or "try_private false", only its will tells a bridge from another client.
	isBridge := msg.bridge || isBridgeState(string(msg.willTopic))
	if isBridge && c.s.broker != nil {
		c.replay = replay.New(c.s.now())
	}
}

// isRepeat reports whether the hub has already stored a message as telemetry. m is the message as
// subscribers get it. They get a repeat too, because MQTT lets no broker drop a PUBLISH for being equal.
func (c *conn) isRepeat(m bus.Message, p publication) bool {
	if !c.replay.Repeats(&m, p.dup, c.member.session) {
		return false
	}
	c.s.metrics.repeats.Inc()
	return true
}
