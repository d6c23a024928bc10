// Package benchcmd has the command bench. Each subcommand turns its flags into the options of a
// workload in package bench.
package benchcmd
