// Package topicapi is the part of the admin API that creates, shows, changes and deletes a topic,
// and that returns the settings with which a Kafka client reads a topic.
//
// [Routes] returns the routes, which call a [Manager]. The package checks the syntax of requests
// and leaves out of each response what the caller may not see. Client settings never contain a
// password: the code reads it from an environment variable.
package topicapi
