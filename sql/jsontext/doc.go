// Package jsontext converts between JSON text and the values of package windows (semantics 6).
//
//   - [Parse] reads a whole text, and [AppendValue] writes a value as it appears in a row.
//   - A [MemberReader] and a [Walker] visit the members of an object without allocating them.
//   - A [Reader] has the single steps of reading. The scanner of package sql combines those steps to
//     keep only the fields that queries need.
//
// All readers require UTF-8, limit the nesting to [MaxDepth], and give values that point into the text.
//
// This code runs for every record. [NotPlain], [NotDigit] and [ValueOfDigits] handle eight bytes at
// once, and must stay small enough to be inlined into the scanner's loop.
package jsontext
