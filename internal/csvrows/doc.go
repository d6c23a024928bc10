// Package csvrows cuts a CSV text into rows and cells. Pipelines use it for messages, and
// gemello pipeline test uses it for files.
//
// The syntax is that of RFC 4180, with any delimiter and any of the three usual line ends. The
// package does not use encoding/csv, which does not say whether a cell was quoted, although that
// decides the cell's type, and which refuses blanks around a quoted cell.
//
// Scanning a text takes time in proportion to its length, also if rows have errors.
package csvrows
