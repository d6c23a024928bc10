// Package jsonscan finds the ends of strings and values in JSON text, and decodes escapes. It builds
// no tree of values, so it suits code that runs for every message.
//
//   - [Value], [String], [Enter], [Colon] and [Proceed] check the syntax. Each takes the offset at which
//     something begins, and returns the offset after it or [Invalid]. All but Enter pass Invalid on, so a
//     chain of calls needs only one check. Like encoding/json, they accept bytes that are not UTF-8.
//   - [StringEnd] and [Measure] check nothing. They are for text that other code validates.
//   - [Unescape] and [AppendUnescaped] decode the content of a string.
//   - [NullNonFinite] makes a message with a bare nan or inf readable.
//
// The parsers of twins (package device) and of payloads (sql/jsontext) check values themselves, because
// they require UTF-8 and name each fault in their errors.
//
// FuzzScannerAgreesWithEncodingJSON in device/latest compares this package with encoding/json.
package jsonscan
