package store

import (
	"encoding/binary"
	"fmt"

	"github.com/gemello/gemello/internal/binread"
)

// Applied says up to which point of its inputs a core's contents go. It is
// written by Flush together with the contents.
type Applied struct {
	Offset          int64  // next offset of the input partition to read
	JournalSeq      uint64 // sequence of the last journal entry applied
	JournalOffset   int64  // where replay of the journal starts
	SettingsVersion uint64 // version of settings and plans in force
	Term            string // term of the owner that flushed, for operators
	Extra           []byte // the core's own; at most 8 MiB
}

const (
	appliedVersion = 1
	// maxAppliedBytes has room for the clocks of all pipelines that a checkpoint holds.
	maxAppliedBytes = 8<<20 + 1<<10
)

// appendApplied encodes a (docs/internals/formats/store.md).
func appendApplied(dst []byte, a Applied) []byte {
	dst = append(dst, appliedVersion)
	dst = binary.AppendVarint(dst, a.Offset)
	dst = binary.AppendUvarint(dst, a.JournalSeq)
	dst = binary.AppendVarint(dst, a.JournalOffset)
	dst = binary.AppendUvarint(dst, a.SettingsVersion)
	dst = binary.AppendUvarint(dst, uint64(len(a.Term)))
	dst = append(dst, a.Term...)
	dst = binary.AppendUvarint(dst, uint64(len(a.Extra)))
	return append(dst, a.Extra...)
}

// decodeApplied is the inverse of appendApplied. Bytes after the last field
// are an error: within one version nothing is added.
func decodeApplied(b []byte) (Applied, error) {
	var a Applied
	if len(b) == 0 {
		return a, fmt.Errorf("%w: the saved log position is empty", ErrCorrupt)
	}
	if b[0] != appliedVersion {
		return a, fmt.Errorf("%w: the saved log position has the unknown version %d", ErrFormat, b[0])
	}

	d := binread.New(b[1:])
	a.Offset = d.Varint()
	a.JournalSeq = d.Uvarint()
	a.JournalOffset = d.Varint()
	a.SettingsVersion = d.Uvarint()
	a.Term = d.Text()
	if x := d.Bytes(); len(x) > 0 {
		a.Extra = append([]byte(nil), x...)
	}

	if !d.Done() {
		return Applied{}, fmt.Errorf("%w: cannot decode the saved log position (%d bytes)", ErrCorrupt, len(b))
	}
	return a, nil
}
