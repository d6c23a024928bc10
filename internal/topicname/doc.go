// Package topicname validates topic names according to Kafka's rules. Callers use it to reject
// an invalid name when the user enters it, before the name reaches the log.
package topicname
