// Package file is the sink that writes the rows of a topic to Parquet, CSV or JSON lines files, in
// a folder, an S3 bucket or an Azure container.
//
// Guarantees:
//
//   - A file appears under its name only when it is complete.
//   - Each row is in exactly one file, also if a node is killed, or is frozen and continues later.
//     The comment on the type writer explains how.
//   - Two sinks, two hubs or two incarnations of a topic never use the same file name.
//   - Rows wait for their file on the node's disk. A partition holds no rows in memory and no open
//     file between two calls.
//
// The positions are stored in a topic that docs/internals/formats/sink-files.md describes.
package file
