package payload

// Inflater decompresses JSON payloads for callers that see every message, whatever its format. The
// zero value is ready for use.
type Inflater struct{ z inflater }

// JSON returns the content of a payload in gzip or zlib, which is valid until the next call. It returns
// nil for any other payload, and for one that is damaged or exceeds the limits of a [Decoder]. It does
// not try raw deflate, because that would cost time for every binary message.
func (i *Inflater) JSON(value []byte) []byte {
	if compressionOf(value) == Deflate {
		return nil
	}
	var f Format
	i.z.done = false
	plain, compression, err := i.z.decompress(&f, value, MaxDecompressed)
	if err != nil || compression == "" || checkExpansion(&f, plain, compression, len(value)) != nil {
		return nil
	}
	return plain
}
