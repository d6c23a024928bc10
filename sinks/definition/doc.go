// Package definition describes a sink as a user specifies it. The configuration file, the
// command line, the admin API and the hub's settings share this description.
package definition
