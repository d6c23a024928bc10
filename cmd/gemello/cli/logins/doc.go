// Package logins keeps the tokens that gemello login has obtained, in one private file for each hub
// (docs/internals/formats/logins.md).
//
// A token is only ever returned for the URL that it came from, so a command cannot send it to another
// server.
package logins
