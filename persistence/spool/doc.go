// Package spool keeps the result of a query until a client reads it, first in memory and then in a temporary file.
//
// A node has only a few places for queries. With a [Spool] between the two, a query ends and gives up its place
// although its client has stalled or fetches the rows in small portions.
//
// A spool never outlives its process, so the layout of its file has no version.
package spool
