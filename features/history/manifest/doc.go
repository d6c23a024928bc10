// Package manifest defines the list of a source's history files, and stores it beside the files
// (docs/internals/formats/history.md).
//
// A [Manifest] is complete in itself: its files hold exactly the records before its offsets, apart
// from its gaps and from what has expired. A reader may therefore use any manifest whose files still
// exist, and take the remaining records from the log.
//
// A [Store] loads and publishes manifests, and knows which files the readers of this node still need.
// Package recorder decides when a manifest may be published.
package manifest
