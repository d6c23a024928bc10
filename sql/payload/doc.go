// Package payload turns the value of a record into events, each of which is a JSON text.
//
// A [Decoder] decompresses gzip and deflate, and then divides the payload into events according to
// a [Format]: JSON, CSV, CBOR, Avro, Protobuf, Sparkplug B, InfluxDB's line protocol, or bytes for a
// JavaScript decoder. Because the other formats are converted to JSON, one scanner applies
// the same rules for names and types to all formats.
//
// For speed, a pipeline takes plain fields of Avro records without that JSON: see [Decoder.Project].
//
// The result depends only on the record and the format, which includes its [Schemas]. That matters because
// pipelines decode their input again when they recover.
//
// Time and memory are bounded for each payload by [MaxDecompressed], [ValuesPerByte],
// [MaxConverted], [sql.MaxEvents] and [jsontext.MaxDepth]. A payload that exceeds a limit gives no
// events at all.
package payload
