// Package textfile reads files that users write by hand: configuration files, queries, user
// lists, secrets, JSON and PEM. It accepts byte order marks, UTF-16 and the line endings of
// other systems. It always returns UTF-8 with LF line endings.
//
// The package never guesses, and never drops data silently:
//
//   - Text in any other encoding is rejected with its line number, because a replaced character
//     would silently fail to match the data.
//   - A file that is too long is rejected, not truncated.
//   - One unreadable PEM block causes the whole file to be rejected. Otherwise, a stray
//     character before a CA certificate would silently lock out the devices of that CA.
//
// Files that a program writes for its own use are read directly, without this package.
package textfile
