// Package historytest provides a history in memory, for the tests of code that reads the past.
package historytest
