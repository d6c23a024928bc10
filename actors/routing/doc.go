// Package routing decides which endpoints receive each device message, and posts messages to
// webhooks.
//
// The routing plan is derived from the hub's settings. Each devices core switches to a new plan
// at a specific log position, so each message is routed once and by a single plan, even during
// a replay.
//
// Messages for a topic endpoint are written as part of the core's commit. Each webhook has its
// own topic, and on the node that runs the core, a worker of package sinks posts the messages from
// that topic in order and at least once. A message that the receiver does not accept becomes a
// dead letter.
//
// If an endpoint's topic rejects records, that endpoint is suspended. Devices and other
// endpoints are not affected.
package routing
