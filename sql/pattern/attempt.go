package pattern

import (
	"encoding/binary"
	"errors"
	"slices"
	"unsafe"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// formatVersion is the first byte of a key's stored attempts.
const formatVersion = 1

// An attempt is the search for the match that begins at one row. Its parts stay encoded in memory, so
// they own their texts, have a known size, and can be compared as bytes.
type attempt struct {
	start windows.Tick
	first []byte // the starting row, with only the keys as its values
	ways  []byte // that can take another row, with the preferred way first
	match []byte // the best way that has completed the pattern; all of ways are preferred to it
}

func (a *attempt) decided() bool { return len(a.ways) == 0 }
func (a *attempt) matched() bool { return len(a.match) > 0 }

// attempts are the undecided attempts of a key, with the oldest first.
type attempts []attempt

// due returns the attempt at whose deadline the key needs a timer. Attempts without a match can be
// removed late, which saves commits while the input is silent.
func (all attempts) due() *attempt {
	for i := range all {
		if all[i].matched() {
			return &all[i]
		}
	}
	return &all[len(all)-1]
}

// A way is the place that took the last row, and one field for each register.
type way struct {
	place     int
	registers []byte
}

func appendWay(dst []byte, w way) []byte {
	return appendField(binary.LittleEndian.AppendUint16(dst, uint16(w.place)), w.registers)
}

// cutWay returns the way at the start of b and the bytes after it. The registers are nil if b is malformed.
func cutWay(b []byte) (w way, rest []byte) {
	if len(b) < 2 {
		return way{}, nil
	}
	w.place = int(binary.LittleEndian.Uint16(b))
	w.registers, rest = cutField(b[2:])
	return w, rest
}

// appendField appends a length and that many bytes.
func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// cutField returns the field at the start of b and the bytes after it. Both are nil if b is malformed.
func cutField(b []byte) (field, rest []byte) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) {
		return nil, nil
	}
	end := n + int(length)
	return b[n:end], b[end:]
}

func sizeOfAttempts(all *attempts) int {
	size := cap(*all) * int(unsafe.Sizeof(attempt{}))
	for i := range *all {
		a := &(*all)[i]
		size += cap(a.first) + cap(a.ways) + cap(a.match)
	}
	return size
}

func appendAttempts(dst []byte, all *attempts) []byte {
	dst = append(dst, formatVersion)
	for _, a := range *all {
		dst = appendField(appendField(appendField(dst, a.first), a.ways), a.match)
	}
	return dst
}

var errAttempts = errors.New("cannot decode the partial matches of a pattern")

// decodeAttempts checks every part of the attempts, so that the matcher can trust them.
func (s *Stage) decodeAttempts(b []byte, all *attempts) error {
	if len(b) < 2 || b[0] != formatVersion {
		return errAttempts
	}
	var row stage.Row
	for b = b[1:]; len(b) > 0; {
		var a attempt
		for _, part := range [...]*[]byte{&a.first, &a.ways, &a.match} {
			*part, b = cutField(b)
			*part = slices.Clone(*part) // or one attempt would keep the memory of all others
		}
		_, err := rowstore.DecodeRow(a.first, &row)
		if err != nil || len(row.Values) != s.plan.Keys || a.match == nil || !s.validWays(a.ways) || !s.validWays(a.match) {
			return errAttempts
		}
		a.start = row.Time
		*all = append(*all, a)
	}
	return nil
}

func (s *Stage) validWays(b []byte) bool {
	for len(b) > 0 {
		var w way
		if w, b = cutWay(b); w.registers == nil || w.place >= len(s.plan.Places) || !validRegisters(s.plan, w.registers) {
			return false
		}
	}
	return true
}
