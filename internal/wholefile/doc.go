// Package wholefile replaces files atomically. After a crash, a file has either its old content
// or its new content, and is never partly written. Use it for small files that are read at
// startup, such as keys, certificates and identities.
package wholefile
