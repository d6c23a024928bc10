package query

import "encoding/binary"

// Owners returns a query for the devices that match [Query.Owner], or nil if that is nil.
func (q *Query) Owners() *Query {
	if q.Owner == nil {
		return nil
	}
	return &Query{From: Devices, Where: q.Owner}
}

// ownerMark begins the binary form of a query with an Owner. The length and text of [Query.Owners]
// follow, and then the query's own text. A node that does not know the mark fails to parse the query.
const ownerMark = 0

func (q *Query) appendOwner(b []byte) []byte {
	if q.Owner == nil {
		return b
	}
	text := q.Owners().String()
	return append(binary.AppendUvarint(append(b, ownerMark), uint64(len(text))), text...)
}

// cutOwner reads what appendOwner has written, and returns the bytes after it.
func cutOwner(b []byte) (owner Expr, rest []byte, err error) {
	if len(b) == 0 || b[0] != ownerMark {
		return nil, b, nil
	}
	size, n := binary.Uvarint(b[1:])
	if n <= 0 || size > uint64(len(b)-1-n) {
		return nil, nil, errorAt("", 0, "the query's condition on devices is truncated")
	}
	b = b[1+n:]
	owners, err := parsePrinted(b[:size])
	if err != nil {
		return nil, nil, err
	}
	if owners.Where == nil {
		return nil, nil, errorAt("", 0, "the query's condition on devices is empty")
	}
	return owners.Where, b[size:], nil
}

func parsePrinted(text []byte) (*Query, error) {
	p, err := newParserOf(string(text), false, maxPrinted)
	if err != nil {
		return nil, err
	}
	return p.query()
}
