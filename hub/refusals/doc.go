// Package refusals remembers why a node has refused clients, so that an operator can find out why a
// device does not connect.
//
// The listeners add refusals to [Recent], and the admin API reads them. The list is limited in size,
// exists only in memory, and is safe for concurrent use.
package refusals
