// Package fields finds out which fields the records of a source have, and warns about a query
// that reads a field that none of them has.
//
// Records have no schema, and a missing field is NULL, so a misspelled name compiles and runs. A
// [Sample] collects the paths and types of some recent records. [Unknown] compares the fields that
// a script reads with the samples of its sources.
//
// The package reads no topic and no clock: the caller chooses the records.
package fields
