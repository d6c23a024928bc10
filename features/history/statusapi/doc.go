// Package statusapi has the admin routes that show the state of the history and flush it, and the
// types of their responses.
package statusapi
