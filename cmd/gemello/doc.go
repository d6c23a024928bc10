// Command gemello runs a node and provides the commands that manage one.
//
// The packages below this one hold commands and flags only. Package root lists the commands, and each
// package whose name ends in cmd has a group of them. Package cli has what the groups share, and
// package cmdtest runs command lines for their tests.
//
// The exit code is 0 on success, 1 if the operation failed, and 2 if the command line
// or the configuration is invalid. gemello diff exits with 3 if it finds changes. An error is
// one line that says what failed and what to do.
package main
