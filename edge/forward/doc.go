// Package forward sends the messages that an edge gateway has stored to its hub.
//
// The devices core stores each message in the topic of one upstream priority ([UpstreamTopic]) and
// in one topic for each module input ([InputTopic]). [Decode] reads such a record, and [Clock]
// decides whether the message has expired. A [Forwarder] empties the upstream topics.
//
// Guarantees:
//
//   - Higher priorities leave first, and the messages of one priority leave in order.
//   - Each stored message is counted exactly once, as waiting, delivered or dropped, also across
//     crashes.
//   - A batch is recorded on disk before it is sent, and is repeated with the same ID and content
//     until the hub answers.
//   - No setting of the clock makes a message expire early.
//   - An idle forwarder has no timer running and writes nothing.
//
// docs/internals/formats/edge-store.md describes the records and files.
package forward
