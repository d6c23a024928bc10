// Package logsource reads the records of a history's source from the log, and finds out where the
// log continues a manifest. The recorder and the reader both use it, so that they agree on the rows
// and on the gaps.
package logsource
