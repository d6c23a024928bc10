// Package cli is what the commands of gemello share. It declares no command itself.
//
// [App] is the process around a command: its streams, environment and binary. Commands use these
// instead of package os, so that tests can run many commands in one process.
//
// [AdminFlags] are the flags of a command that calls a node's admin API. They find the node through
// --admin, or through the run.json file in its data directory, and return an [AdminClient]. A
// [ReadOnly] command can also find the user's only running node.
//
// A command that makes one call describes it as a [Call], for [AdminFlags.CallAndPrint] or
// [AdminFlags.EditAndPrint]. Other commands get their client from [AdminFlags.WithClient].
//
// The other files read input and secrets, print tables and progress, and hold the flags and calls that
// several groups of commands need.
package cli
