// Package bytesize parses and formats sizes as users write them, such as 64MiB.
package bytesize
