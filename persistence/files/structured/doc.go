// Package structured reads and writes the structured message bodies of Azure Storage, which the
// storage SDKs use for their CRC64 validation option.
//
// A structured message splits its content into segments and puts a checksum after each segment, so
// that the sender does not need to know the checksums before it starts to send. All numbers are
// unsigned and little-endian:
//
//	header    version (1 byte, always 1), message size (8), flags (2), number of segments (2)
//	segment   number (2, counted from 1), content size (8), content, CRC64 of that content (8)
//	...
//	trailer   CRC64 of the content of all segments (8)
//
// The only flag is 1, which says that the checksums are present. This package always sets and
// requires that flag. [Reader] and [Write] stream the content, so their memory use does not depend
// on any size in the message.
package structured
