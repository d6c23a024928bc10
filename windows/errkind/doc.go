// Package errkind classifies the errors of queries, so that no caller has to read a message. The PostgreSQL
// port turns a [Kind] into an SQLSTATE.
//
// The code that finds a mistake sets its kind, and the kind then travels beside the message:
//
//   - The parser, the binder and the compiler set it in a syntax.Error.
//   - An expression that fails for a row sets it in an sql.RowError. A remark.Event takes the kind to the
//     query's tally. If the row makes the whole query fail, the kind ends in a syntax.Error too.
//   - A function that returns a plain error uses [Errorf], and its caller uses [Of].
//
// Code that quotes one error in the message of another must pass the kind on. Kinds are neither stored nor
// sent to other nodes, so their numbers may change.
package errkind
