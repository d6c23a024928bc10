// Package spelling finds the closest valid name for a misspelled name, for "did you mean"
// hints. The result is only a suggestion, and callers never act on it.
package spelling
