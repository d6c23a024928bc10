// Package recordfile reads files of records as people and spreadsheets save them: JSON in its
// usual layouts, and CSV with a header and any common delimiter. It reads the inputs of test cases
// and the reference data of pipelines.
//
// Every record becomes a JSON text. Where a file can be read in two ways, the package does not
// guess: it returns an error with the line and the remedy.
package recordfile
