package batch

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
)

// walk returns what a cursor finds in a batch.
func walk(b []byte) (found []string, err error) {
	var c Cursor
	if err := c.Begin(b, 1<<20, new(Unpacker)); err != nil {
		return nil, err
	}
	var headers []Field
	for {
		var r Record
		h, ok, err := Next(&c, &r, headers[:0], func(b []byte) string { return string(b) })
		if err != nil || !ok {
			return found, err
		}
		headers = h
		found = append(found, fmt.Sprintf("%d %d %q %q %q", r.Offset, r.Timestamp, r.Key, r.Value, h))
	}
}

func TestACursorFindsWhatWasBuilt(t *testing.T) {
	for _, c := range []Codec{None, LZ4} {
		var w Builder
		w.Add(1000, []byte("a"), bytes.Repeat([]byte("1"), 300), []Field{{"kind", []byte("x")}, {"empty", nil}})
		w.Add(900, nil, nil, nil)
		if c != None {
			w.Compress(new(Unpacker), c)
		}
		b := w.Seal(Producer{ID: 1})
		if h, _ := Peek(b); h.Codec() != c {
			t.Fatalf("codec is %v", h.Codec())
		}
		if _, err := Check(b); err != nil {
			t.Fatal(err)
		}
		SetBase(b, 7)
		got, err := walk(b)
		want := []string{fmt.Sprintf("7 1000 %q %q %q", "a", bytes.Repeat([]byte("1"), 300), []Field{{"kind", []byte("x")}, {"empty", nil}}), `8 900 "" "" []`}
		if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%v: got %v, %v", c, got, err)
		}
	}
}

// FuzzCursor has a cursor accept the batches that Check accepts, with as many records, and
// reject those that Records rejects.
func FuzzCursor(f *testing.F) {
	var w Builder
	w.Add(1000, []byte("a"), []byte("1"), []Field{{"kind", []byte("x")}})
	f.Add(bytes.Clone(w.Seal(Producer{ID: 1})), uint8(70), uint8(9))
	f.Fuzz(func(t *testing.T, b []byte, at, v uint8) {
		if int(at) < len(b) && at > atCRC {
			b[at] = v
			SetLeaderEpoch(b, 0)
			if len(b) >= HeaderBytes {
				h, err := Peek(b)
				if err != nil {
					return
				}
				SetCreateTime(b[:h.Size()], h.MaxTimestamp) // with its checksum
			}
		}
		c, err := Check(b)
		found, walked := walk(b)
		if err == nil && (walked != nil || len(found) != int(c.Count)) {
			t.Errorf("%d records, %v; Check says %+v", len(found), walked, c)
		}
		if h, err := Peek(b); err == nil && h.Count >= 0 {
			var iterated error
			for _, iterated = range Records(b, 1<<20) {
			}
			if (walked == nil) != (iterated == nil) {
				t.Errorf("the cursor says %v, Records says %v", walked, iterated)
			}
		}
		if walked != nil && !errors.Is(walked, ErrRecords) && !errors.Is(walked, ErrTruncated) && !errors.Is(walked, ErrMagic) && !errors.Is(walked, ErrTooLarge) {
			t.Errorf("error %v", walked)
		}
	})
}
