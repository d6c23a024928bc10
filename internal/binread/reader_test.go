package binread

import (
	"encoding/binary"
	"math"
	"testing"
)

func TestOnlyAWholeRecordIsDone(t *testing.T) {
	type fields struct {
		version byte
		count   int64
		offset  int64
		name    string
	}
	read := func(record []byte) (fields, bool) {
		r := New(record)
		f := fields{version: r.Byte(), count: r.UpTo(300), offset: r.Varint(), name: r.Text()}
		return f, r.Done()
	}

	want := fields{version: 1, count: 300, offset: math.MinInt64, name: "ab"}
	record := binary.AppendUvarint([]byte{want.version}, uint64(want.count))
	record = binary.AppendVarint(record, want.offset)
	record = append(record, 2, 'a', 'b')
	if got, done := read(record); got != want || !done {
		t.Errorf("got %+v, done %v; want %+v", got, done, want)
	}

	for size := range record {
		if _, done := read(record[:size]); done {
			t.Errorf("the first %d bytes pass for the record", size)
		}
	}
	if _, done := read(append(record, 0)); done {
		t.Error("a byte after the record is accepted")
	}
}

func TestNothingIsReadAfterAFailure(t *testing.T) {
	r := New([]byte{5, 1})
	if got := r.UpTo(4); got != 0 || !r.Failed() {
		t.Errorf("a number above the limit gives %d, failed %v", got, r.Failed())
	}
	if got := r.Byte(); got != 0 {
		t.Errorf("read %d after the failure", got)
	}
}
