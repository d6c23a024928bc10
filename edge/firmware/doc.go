// Package firmware keeps the update images that the children of an edge gateway download, so that each
// image crosses the link to the hub only once. The main type is [Cache].
//
// The package does not decide who may download an image. Package ingest/hawkbit asks the hub first.
package firmware
