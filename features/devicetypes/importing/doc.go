// Package importing applies a device type to the rows of a file that is imported into the history.
package importing
