// Package cases tests queries without a node. It reads cases from files, runs each in
// memory and compares its rows with those expected.
//
// Nouns:
//
//   - A [Case] is a query with its settings, the records of its inputs and the rows
//     expected of its outputs. Files have one case or several, in YAML or as the
//     testConfig.json of Azure's tools.
//   - An [Outcome] says how the rows differ, or why the case can't run.
//   - A [Finding] is a place in a query that keeps it from running.
//
// Rows are equal when their values are: the order of members, the spelling of a number and
// the zeros behind a second make no difference. Files are read as people save them, and are
// limited in size. Input that can't be read, or can be read in two ways, keeps a case from running,
// and the error names the file and the line. A case writes nothing unless it is told to.
package cases
