// Package editapi has the admin routes that change the past: they import old readings into the history,
// list and undo imports, set how long the history is kept, and delete the history of a device. It also has the
// types of their requests and responses.
//
// A [Batch] turns a file into such requests. The command line reads a file on its own machine, and the console
// has the node read it.
package editapi
