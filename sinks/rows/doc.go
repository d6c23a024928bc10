// Package rows turns the JSON records of a topic into rows with typed columns. Everything that
// writes a table uses it, so that PostgreSQL, Parquet, CSV and the console agree on the columns
// of a topic and on their types.
//
// JSON does not distinguish 20.0 from 20, so a value alone cannot show that a column holds
// integers. The type of a column is therefore the first of these that exists:
//
//  1. The type that the user specified ([ParseColumns]).
//  2. The type that the query gives the column ([OfQueries]).
//  3. The type of the column's first value that is not null ([Value.Type]). Every number is a
//     double, every string is text, and records and arrays are JSON.
//
// A value is never converted silently: [Value.Fits] reports whether a column can hold it.
package rows
