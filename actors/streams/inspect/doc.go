// Package inspect looks at pipelines and their sources, and changes neither.
//
//   - try*.go run a definition over recent records, as a dry run.
//   - why*.go explain why a window has or lacks a row.
//   - time.go sums up the clocks and open windows of all partitions.
//   - fields*.go sample the fields of a source.
//   - warnings.go, retention.go and source_remarks.go compare a definition with its sources.
package inspect
