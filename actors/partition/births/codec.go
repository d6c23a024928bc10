package births

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/payload/sparkplug"
)

// docs/internals/formats/sparkplug-births.md describes the records.
const formatVersion = 1

// maxSender limits the key of a birth message in bytes, so that its record fits into the log.
const maxSender = 1024

// key returns the end of the record's key. No two births of a partition have the same offset.
func (v *version) key() string { return strconv.FormatInt(v.from, 10) }

func (v *version) value() []byte {
	until := v.until
	if until == open {
		until = -1
	}
	b := binary.AppendVarint(binary.AppendVarint([]byte{formatVersion}, v.from), until)
	for _, s := range [...]string{v.scope.Sender, v.scope.Path} {
		b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
	}
	return append(b, v.birth.Encoded()...)
}

func decodeVersion(b []byte) (*version, error) {
	if len(b) == 0 || b[0] != formatVersion {
		return nil, fmt.Errorf("%w: a stored Sparkplug birth has an unknown version", partition.ErrCorrupt)
	}
	b = b[1:]
	bad := false
	offset := func() int64 {
		v, n := binary.Varint(b)
		bad, b = bad || n <= 0, b[max(n, 0):]
		return v
	}
	text := func() (s string) {
		length, n := binary.Uvarint(b)
		if bad = bad || n <= 0 || length > uint64(len(b)-n); !bad {
			s, b = string(b[n:n+int(length)]), b[n+int(length):]
		}
		return s
	}
	v := &version{from: offset(), until: offset(), scope: sparkplug.Scope{Sender: text(), Path: text()}}
	if v.until == -1 {
		v.until = open
	}
	var err error
	if v.birth, err = sparkplug.DecodeBirth(b); err != nil || bad || v.until < v.from {
		return nil, fmt.Errorf("%w: cannot decode a stored Sparkplug birth", partition.ErrCorrupt)
	}
	return v, nil
}

// Load fills an empty table with the newest value of each of its keys, given in any order.
func (t *Table) Load(values [][]byte) error {
	var list []*version
	for _, b := range values {
		v, err := decodeVersion(b)
		if err != nil {
			return err
		}
		list = append(list, v)
	}
	slices.SortFunc(list, byOffset)
	for _, v := range list {
		t.insert(v)
		t.next = v.from + 1
	}
	slices.SortStableFunc(list, func(a, b *version) int { return cmp.Compare(a.until, b.until) })
	for _, v := range list {
		if v.until != open {
			t.end(v, v.until)
			t.next = max(t.next, v.until+1)
		}
	}
	return nil
}
