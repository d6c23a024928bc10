// Package printable makes untrusted text safe to print, by escaping control characters as in
// \x1b. Without escaping, text from a device, a file or a user could move the cursor, change
// colors, or forge a line of the program's output.
//
// Output to a pipe is escaped too, because it usually ends up on a terminal. In JSON, the same
// characters are written as JSON escapes, so the values do not change.
//
// Do not use this package for output that other programs need byte for byte, such as exports,
// backups and connection strings.
package printable
