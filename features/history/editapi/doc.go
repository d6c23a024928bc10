// Package editapi has the admin routes that change the past: they import old readings into the history,
// list and undo imports, and delete the history of a device. It also has the types of their requests and
// responses.
package editapi
