// Package command cuts a client's text into statements, and recognizes the statements that the SQL engine does
// not run, such as SET, BEGIN and FETCH. It also refuses the statements that would write.
//
// The package does not parse queries. It finds where they end from the tokens of sql/syntax.
package command
