// Package mqtttopic checks and matches MQTT topic names and topic filters (MQTT 5, section 4.7).
//
// [Match] compares one filter with one topic. A [Tree] finds all filters that match a topic.
// [IsAzure] recognizes the topics that follow the conventions of Azure IoT Hub, which never take part
// in publish and subscribe. [Series] notices a field that has two series on different topics.
//
// The package does no I/O. Its functions take time proportional to the length of their arguments.
package mqtttopic
