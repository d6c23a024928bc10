// Package reasons says why the rows of some windows are in doubt, and why they cannot be computed again.
//
// A [Reason] is a [Code] with its arguments. The history, the replay of a pipeline and the comparison of rows
// find reasons, and the ledger of repairs stores them. All of those decide by the code, and compare reasons
// with ==. [Reason.Text] makes the message, which is only for people.
//
// Codes are stored, so a code never changes its spelling or its meaning. docs/internals/formats/repairs.md
// lists the codes.
package reasons
