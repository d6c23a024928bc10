// Package input reads the topics of alarm rules in the order of arrival, and knows up to which time
// it has read them.
//
// Main types:
//
//   - An [Input] fetches ahead for all sources, within a limit in bytes.
//   - A [Source] is one topic. It merges the topic's partitions, and has a watermark.
//   - A [Position] is what a source needs to go on in another process.
//
// Guarantees:
//
//   - A source returns each committed record once, and in the order of its partition. If the log has
//     lost records that were not read, the source reports a [Gap] and goes on.
//   - A partition that is known to have unread records holds back the other partitions of its topic.
//   - No record has an arrival time before the watermark that its source has reported earlier.
//   - A source that is missing, fails or is not read does not delay another source.
package input
