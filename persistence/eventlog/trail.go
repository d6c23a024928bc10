package eventlog

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
)

const (
	trailVersion = 1
	maxMarks     = 24
)

// Mark identifies a record. An offset alone does not, because a log that is set back gives the
// offsets of its lost records to new records.
type Mark struct {
	Offset int64  `json:"offset"`
	Time   int64  `json:"time"` // in Unix milliseconds
	Sum    uint32 `json:"sum"`  // the CRC-32 of the key and the value
}

// MarkOf returns the mark of a record.
func MarkOf(r *Record) Mark {
	return Mark{r.Offset, r.Timestamp.UnixMilli(), crc32.Update(crc32.ChecksumIEEE(r.Key), crc32.IEEETable, r.Value)}
}

// Fingerprint returns a word that differs between records that have had the same offset.
func (m Mark) Fingerprint() string { return fmt.Sprintf("%x%08x", uint64(m.Time), m.Sum) }

// Trail identifies what a reader has seen of a partition. Every position that can outlive the log's
// newest records needs a Trail, and [Log.Retrace] compares the Trail with the log. The zero value has
// seen nothing. Copies share their marks, which are never changed in place.
type Trail struct {
	// Marks has the last record that the reader has seen, after some earlier records whose distances
	// grow with their age.
	Marks []Mark
	// Next is the first offset that the reader has not seen. No committed record lies between the last
	// mark and Next.
	Next int64
	// Setbacks counts how often the reader has found the log set back.
	Setbacks int64
}

// With returns the trail after a record. It ignores a record that the trail has passed.
func (t Trail) With(m Mark) Trail {
	if m.Offset < t.Next {
		return t
	}
	t.Marks, t.Next = slices.Concat(t.Marks, []Mark{m}), m.Offset+1
	if len(t.Marks) <= maxMarks {
		return t
	}
	// A reader may repeat the records between two marks. Keeping each gap small compared with its age
	// keeps those repeats in proportion to the loss.
	drop, least := 1, math.Inf(1)
	for i := 1; i < len(t.Marks)-1; i++ {
		before, after := t.Marks[i-1].Offset, t.Marks[i+1].Offset
		if gap := float64(after-before) / float64(t.Next-after); gap < least {
			drop, least = i, gap
		}
	}
	t.Marks = slices.Delete(t.Marks, drop, drop+1)
	return t
}

// After returns the trail after a batch.
func (t Trail) After(b *Batch) Trail {
	if n := len(b.Records); n > 0 {
		t = t.With(MarkOf(b.Records[n-1]))
	}
	if b.First <= t.Next {
		t.Next = max(t.Next, b.Next)
	}
	return t
}

// String returns the stored form (docs/internals/formats/setbacks.md).
func (t Trail) String() string {
	b := binary.AppendVarint(binary.AppendVarint([]byte{trailVersion}, t.Setbacks), t.Next)
	var last Mark
	for _, m := range t.Marks {
		for _, n := range []int64{m.Offset - last.Offset, m.Time - last.Time, int64(m.Sum)} {
			b = binary.AppendVarint(b, n)
		}
		last = m
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// MarshalText implements encoding.TextMarshaler.
func (t Trail) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

var errBadTrail = errors.New("cannot decode the list of records that identifies a position; if a newer version of gemello wrote it, upgrade this node")

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Trail) UnmarshalText(text []byte) error {
	b, err := base64.RawURLEncoding.AppendDecode(nil, text)
	if err != nil || len(b) == 0 || b[0] != trailVersion {
		return errBadTrail
	}
	var numbers []int64
	for b = b[1:]; len(b) > 0; {
		n, size := binary.Varint(b)
		if size <= 0 {
			return errBadTrail
		}
		numbers, b = append(numbers, n), b[size:]
	}
	if len(numbers)%3 != 2 {
		return errBadTrail
	}
	*t = Trail{Setbacks: numbers[0], Next: numbers[1]}
	var m Mark
	for n := range slices.Chunk(numbers[2:], 3) {
		m = Mark{m.Offset + n[0], m.Time + n[1], uint32(n[2])}
		t.Marks = append(t.Marks, m)
	}
	return nil
}
