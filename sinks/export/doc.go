// Package export writes the committed rows of a topic as one Parquet, CSV or JSON lines file.
//
// An export covers the records that were committed when it began. It reads them twice if the
// format needs its columns in advance, so that it keeps no rows in memory or on disk. The
// partitions are merged by their timestamps.
package export
