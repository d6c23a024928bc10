// Package sinkfile describes a sink as a resource: its file in a folder, and what it reads. The hub and the
// command line share the package.
package sinkfile
