// Package inputs delivers the messages that routes have sent to the inputs of a gateway's modules.
//
// Each input is a topic with one partition. A [Service] follows all of these topics, and sends
// their records to the module's MQTT or AMQP session. A pipeline module reads its topics itself, so
// the service only deletes what the pipeline has finished with.
//
// Guarantees:
//
//   - The messages of one input arrive in order, and at least once.
//   - A message stays until the module answers it, its time to live ends, the inputs exceed their
//     limit on disk, or a deployment removes the input. Every message that is not delivered is
//     counted by reason.
//   - Only the largest inputs lose messages to that limit, so a module that never reads does not
//     harm the modules that do.
//
// The package has no stored format. It deletes the records that are settled, so the start of a topic
// is the position of its module. A crash can repeat the messages of the last second.
package inputs
