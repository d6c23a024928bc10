package twinhistory

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/binread"
)

// Kind says what a record of the history holds. The numbers are stored.
type Kind byte

// Kinds of records.
const (
	KindStart       Kind = 1 // a run starts, and its first snapshot begins
	KindSnapshot    Kind = 2 // a later snapshot begins
	KindCopy        Kind = 3 // a twin of the open snapshot; only the first copy of a key counts
	KindComplete    Kind = 4 // the open snapshot is complete
	KindVersion     Kind = 5 // a twin has changed
	KindEnrichments Kind = 6 // the enrichments have changed
	KindFormer      Kind = 7 // a twin from before a restore; its Seq and Base are 0
)

// Record is the value of a record of the history topic. The key of a copy or a version is the
// device.Ref.Key of the twin's owner.
type Record struct {
	Kind Kind
	// Seq numbers the records of a partition without gaps, from 1.
	Seq uint64
	// Base is the Seq of the record that begins the newest complete snapshot of the run, or the
	// run's first snapshot. A reader that needs the twins at Position starts there.
	Base uint64
	// Position is the first offset of the device log for which the record holds.
	Position int64

	// Twin is the binary device.Twin of a copy or a version. It is empty if the device or module
	// does not exist.
	Twin []byte
	// Enrichments are those of the built-in endpoint. Records that begin a snapshot have them too.
	Enrichments []Enrichment
	// Ended, in the start of a run, is the first offset that the previous run does not cover.
	Ended int64
	// Until is when a former twin was replaced, in Unix milliseconds. Its Position is that of the replacement.
	Until int64
}

const formatVersion = 1

// BeginsSnapshot reports whether the copies of a snapshot follow the record.
func (r *Record) BeginsSnapshot() bool { return r.Kind == KindStart || r.Kind == KindSnapshot }

// Append appends the encoding of the record.
func (r *Record) Append(dst []byte) []byte {
	dst = append(dst, formatVersion, byte(r.Kind))
	dst = binary.AppendUvarint(dst, r.Seq)
	dst = binary.AppendUvarint(dst, r.Base)
	dst = binary.AppendUvarint(dst, uint64(r.Position))
	if r.Kind == KindStart {
		dst = binary.AppendUvarint(dst, uint64(r.Ended))
	}
	if r.Kind == KindFormer {
		dst = binary.AppendUvarint(dst, uint64(r.Until))
	}
	for _, e := range r.Enrichments {
		dst = append(binary.AppendUvarint(dst, uint64(len(e.Key))), e.Key...)
		dst = append(binary.AppendUvarint(dst, uint64(len(e.Value))), e.Value...)
	}
	return append(dst, r.Twin...)
}

// Decode reads a record. Its Twin refers to b. The error wraps partition.ErrCorrupt.
func Decode(b []byte) (Record, error) {
	if len(b) < 2 || b[0] != formatVersion || Kind(b[1]) < KindStart || Kind(b[1]) > KindFormer {
		return Record{}, fmt.Errorf("a record of the twin history has an unknown version or kind; upgrade this node%.0w", partition.ErrCorrupt)
	}

	d := binread.New(b[2:])
	number := func() int64 { return d.UpTo(math.MaxInt64) }
	r := Record{Kind: Kind(b[1]), Seq: uint64(number()), Base: uint64(number()), Position: number()}
	if r.Kind == KindStart {
		r.Ended = number()
	}
	if r.Kind == KindFormer {
		r.Until = number()
	}
	if r.Kind == KindCopy || r.Kind == KindVersion || r.Kind == KindFormer {
		r.Twin = d.Rest()
	}
	for d.Len() > 0 {
		r.Enrichments = append(r.Enrichments, NewEnrichment(d.Text(), d.Text()))
	}

	if d.Failed() {
		return Record{}, fmt.Errorf("%w: a record of the twin history is truncated", partition.ErrCorrupt)
	}
	return r, nil
}
