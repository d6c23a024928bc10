// Package rewrite replaces the readings of stored messages, for "gemello type reread". The [Rewriter] divides a
// period into pieces, has the recorder replace their files, and starts the repairs of pipelines. It knows nothing
// about device types. docs/internals/rewrite.md has the design.
package rewrite
