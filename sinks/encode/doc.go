// Package encode writes rows as Parquet, CSV or JSON lines. File sinks and topic exports share it.
//
// Parquet and CSV need all columns before the first row, so a caller goes through the rows twice.
// It first shows each row to a [Survey], which finds the columns and their types, and then writes
// the rows with an [Encoder] for these columns. A [Splitter] turns a record into a row.
//
// No value is lost or converted:
//
//   - A column whose values have different types is a JSON column, which holds each value as it
//     was written. Only a column that is declared as a number keeps its type: values that are not
//     numbers are kept in [rows.OtherColumn].
//   - A member that gets no column, because there are too many names or its name is unusable, is
//     kept in the JSON column [rows.OtherColumn].
//   - A record that is not a JSON object is kept in the column body or bodyBase64.
//
// The memory of a Survey and of an Encoder does not grow with the number of rows, apart from a
// small entry for each page of a Parquet file.
package encode
