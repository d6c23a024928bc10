// Package cases tests SQL queries and alarm rules without a node. It reads test cases from files,
// runs each case in memory, and compares the resulting rows with the expected rows.
//
// Main types:
//
//   - A [Case] holds a query, its settings, its input records and its expected output rows. A
//     file contains one or more cases, in YAML or in the testConfig.json format of Azure's
//     tools. A case may hold an alarm rule instead of a query. Its rows are then alarm events.
//   - A [Folder] has the types, pipelines and rules through which a case without a query or rule runs.
//   - An [Outcome] describes how the rows differ, or why the case cannot run.
//   - A [pipeline.Mistake] identifies an error at a position in a query.
//
// Rows are compared by value. The order of fields and the notation of numbers and times
// are ignored.
//
// Files may use the encodings and line endings that common editors produce, and their size is
// limited. If an input is unreadable or ambiguous, the case does not run, and the error names
// the file and line. A case writes files only when the caller requests it.
package cases
