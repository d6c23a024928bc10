// Package router passes MQTT messages from publishers to the subscribers of one node.
//
// A [Router] implements bus.Broker and bus.Publisher on top of the broker's log. A message takes this path:
//
//  1. The publisher's node appends the message to the log, and acknowledges it when it is durable
//     (publish.go).
//  2. Every node reads the log, applies each record to its state.State, keeps the message in a cache, and
//     notes its offset with the matching subscribers on that node (follow.go).
//  3. Each subscriber pulls its messages from the cache, or from the log if it has fallen behind, as fast
//     as its connection takes them (deliver.go).
//
// Guarantees:
//
//   - A subscriber gets only messages that are durable, in the order of the log.
//   - A subscription sees every message that is published after its SUBACK, and the retained messages as
//     of then, whichever nodes the clients use.
//   - A persistent session gets each message with QoS 1 or 2 whatever other traffic the log has, unless
//     the message is too old or exceeds the share of the session's owner (carry.go). That loss is reported.
//   - What a member of a share group leaves unacknowledged goes to another member (inherit.go).
//   - A message with QoS 2 is repeated only if a node is killed or does not answer.
//   - A subscriber that stops reading holds a few kilobytes of offsets and no message, and delays nobody.
//   - A will never follows the acknowledgement of its client's next connection.
//   - The subscriber's right is checked when a message is sent, and the publisher's right to a will when
//     the will is published.
package router
