// Package topics stores which topics have a history or a mirror, in the hub's settings
// (docs/internals/formats/settings.md).
//
// A history belongs to one topic, not to its name. Users get the right to read a topic by name, so a
// new topic must never show the rows of a deleted topic with the same name. [Registry] explains how
// that holds although Kafka clients can delete topics, and although a restore gives every topic a new
// identity.
package topics
