// Package reach computes how far queries reach in time: which records a row needs, where windows end,
// and which rows a lost record affects. Edits, backfills, backups and chains share these pure functions.
package reach
