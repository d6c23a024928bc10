// Package lint checks the source tree against project rules that the compiler cannot enforce.
// The rules cover which packages may import each other, what deterministic packages must not
// do, links in the documentation, and conventions such as the maximum file length. The
// package's test runs all rules on the repository.
//
// A Tree is the parsed source code, including the files for all build tags and operating
// systems. A Rule inspects a Tree and returns findings. Each finding states the location, the
// problem and the reason for the rule.
package lint
