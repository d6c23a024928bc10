package rowstore

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func TestVarintsAreThoseOfTheStandardLibrary(t *testing.T) {
	for shift := range 64 {
		for _, n := range []uint64{1 << shift, 1<<shift - 1, 0x9e3779b97f4a7c15 >> shift} {
			want := binary.AppendUvarint([]byte{7}, n)
			if got := appendLongUvarint([]byte{7}, n); !bytes.Equal(got, want) {
				t.Errorf("%d is written as %x, want %x", n, got, want)
			}
			d := decoder{b: append(bytes.Clone(want), "\xff\x01 follows"...), at: 1}
			if got := d.uvarint(); got != n || d.at != len(want) {
				t.Errorf("%x is read as %d, up to byte %d", want, got, d.at)
			}
		}
	}
}
