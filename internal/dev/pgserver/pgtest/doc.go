// Package pgtest gives a test a real PostgreSQL server to compare answers with.
package pgtest
