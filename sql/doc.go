// Package sql compiles queries in gemello's SQL dialect (semantics 13) into plans for package
// windows, and evaluates the queries on records. Package sql/syntax parses their text.
//
// Main types:
//
//   - A [Query] is one compiled SELECT statement, and is immutable. A script is parsed as a
//     whole, and produces one Query per SELECT. A Query that reads rows instead of records is
//     the root of a tree ([Query.Nodes]), in which joins and analytic functions are an [Operator].
//   - A [Scanner] reads the JSON payloads of one source for all queries on that source. In a
//     single pass, it validates the whole payload and keeps the fields that any query needs.
//     The values point into the record, and are valid only until the next Scan.
//   - An [Env] holds the data that the expressions of one query can see: either the most
//     recently scanned record or one window result.
//
// A record is processed in these steps:
//
//  1. Scan reads the payload, and EventTime evaluates TIMESTAMP BY.
//  2. The timeline's policies determine the record's final time, which becomes Env.Timestamp.
//  3. Accept evaluates WHERE. This step follows the policies, so records that WHERE filters out
//     still advance the watermark.
//  4. AppendKey and AppendArgs produce the input for the window operator. A query without a
//     window calls AppendRow instead, and outputs the row immediately.
//
// A window result passes through SetResult and Keep (HAVING). AppendRow and AppendRowKey then
// produce the output record.
//
// Bad data never stops a query. An unreadable payload causes a jsontext.DataError. A failed
// expression returns NULL and adds a RowError to Env.Errors. An overflow returns NULL and is counted.
//
// The dialect extends Azure Stream Analytics SQL with System.WindowStart(), System.WindowEnd(),
// WINDOW BOUNDS START, GRACE, and SELECT aliases in HAVING.
//
// With [Options.Finite], a script reads a range of records that has an end, and may total, sort and
// limit its rows. With subqueries, joins of whole tables or window functions, it becomes a [Plan] of
// several stages: see the type binder. Package sql/past runs such scripts.
//
// The package never reads a clock, starts a goroutine or depends on map iteration order.
package sql
