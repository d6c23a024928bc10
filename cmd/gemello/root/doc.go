// Package root joins the groups of commands into one program, and gives it its help and shell
// completion.
//
// [Run] runs a whole command line, so tests can call the program the way a shell does. Each top-level
// command has an entry in [sections].
package root
