// Package postgres is the sink that writes the rows of a topic to a PostgreSQL table.
//
// Each row arrives exactly once, because a batch and the position after it are written in one
// transaction. The comment on the writer type explains the transaction, and how a writer takes a
// partition over from a frozen node.
//
// The database parses every value, so an existing table may have columns of any type. A missing
// table is created with the types of package rows, and only such a table gets new columns.
package postgres
