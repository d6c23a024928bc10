// Package follower gives every node the doubtful windows of all result tables, so that no query asks the leader.
//
// A [Follower] reads the topic of repairs. It combines the stored tables, the pending windows of the ledgers, the notes
// that no table has taken yet, and what follows from those further down a chain.
package follower
