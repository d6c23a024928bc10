// Package topicname checks the names of topics by Kafka's rules, so that a name can be refused
// where a user typed it and not later by the log.
package topicname
