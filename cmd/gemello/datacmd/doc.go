// Package datacmd has the commands that interpret and query stored messages: type, history, sql and
// dashboard.
package datacmd
