package bridge

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"testing"
	"testing/iotest"
)

func FuzzTruncatingConn(f *testing.F) {
	f.Add([]byte{0x30, 5, 1, 2, 3, 4, 5, 0xd0, 0, 0x30, 1, 9}, uint8(3))
	f.Add(append([]byte{0x30, 0x82, 1}, make([]byte, 133)...), uint8(129))
	f.Add([]byte{0x30, 0xff, 0xff, 0xff, 0xff, 1}, uint8(1))
	f.Fuzz(func(t *testing.T, stream []byte, limit uint8) {
		var want []byte
		for rest := stream; len(rest) > 0; {
			length, n := binary.Uvarint(rest[1:])
			if n <= 0 || length > maxRemainingLength {
				break
			}
			body := rest[1+n:][:min(int(length), len(rest)-1-n)]
			want = binary.AppendUvarint(append(want, rest[0]), min(length, uint64(limit)))
			want = append(want, body[:min(len(body), int(limit))]...)
			rest = rest[1+n+len(body):]
		}
		conn := &truncatingConn{in: bufio.NewReader(iotest.HalfReader(bytes.NewReader(stream))), limit: int(limit)}
		if got, _ := io.ReadAll(iotest.HalfReader(conn)); !bytes.Equal(got, want) {
			t.Fatalf("read %x, want %x", got, want)
		}
	})
}
