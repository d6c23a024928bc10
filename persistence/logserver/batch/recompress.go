package batch

import "encoding/binary"

// Recompress returns b, one whole batch, with its records in the codec c; b itself
// when they are. Compressed records may have at most limit bytes.
func (u *Unpacker) Recompress(b []byte, c Codec, limit int) ([]byte, error) {
	h, err := Peek(b)
	if err != nil || h.Codec() == c {
		return b, err
	}
	records := b[HeaderBytes:h.Size()]
	if h.Codec() != None {
		if records, err = u.decompress(h.Codec(), records, limit); err != nil {
			return nil, err
		}
	}
	block, err := u.Compress(c, records)
	if err != nil {
		return nil, err
	}
	out := append(make([]byte, 0, HeaderBytes+len(block)), b[:HeaderBytes]...)
	out = append(out, block...)
	be := binary.BigEndian
	be.PutUint32(out[atLength:], uint32(len(out)-lengthOverhead))
	be.PutUint16(out[atAttributes:], be.Uint16(out[atAttributes:])&^codecMask|uint16(c))
	be.PutUint32(out[atCRC:], sum(out))
	return out, nil
}
