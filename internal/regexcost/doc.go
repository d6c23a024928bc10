// Package regexcost estimates what a caller's regular expression costs, before the cost arises.
//
// The length of a pattern says little: a{1000} compiles to a thousand instructions, \pL parses to
// kilobytes, and a range of characters takes milliseconds to parse if case is ignored.
package regexcost
