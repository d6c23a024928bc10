// Command gemello runs a node and provides the commands that manage one.
//
// This package holds commands and flags only. Each command has a file of its own and an
// entry in [sections]. [app.run] runs a whole command line with the streams passed in,
// so tests can call the program the way a shell does.
//
// Commands that manage a running node call its admin API through package api/client.
// They find the node through --admin, or through the run.json file in its data
// directory. Read-only commands can also find the user's only running node; see
// find_node.go.
//
// The exit code is 0 on success, 1 if the operation failed, and 2 if the command line
// or the configuration is invalid. An error is one line that says what failed and what
// to do.
package main
