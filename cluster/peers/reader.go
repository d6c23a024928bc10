package peers

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// reader takes foreign bytes apart. After an error it gives zero values.
type reader struct {
	rest []byte
	err  error
}

var errTruncated = errors.New("unexpected end of data in a message from another node")

func (r *reader) take(n uint64) []byte {
	if r.err == nil && n > uint64(len(r.rest)) {
		r.err = errTruncated
	}
	if r.err != nil {
		return nil
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *reader) uvarint(most uint64) uint64 {
	if r.err != nil {
		return 0
	}
	v, n := binary.Uvarint(r.rest)
	switch {
	case n <= 0:
		r.err = errTruncated
		return 0
	case v > most:
		r.err = fmt.Errorf("a message from another node is invalid: a length or count in the message is %d, but at most %d is allowed", v, most)
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *reader) varint() int64 {
	if r.err != nil {
		return 0
	}
	v, n := binary.Varint(r.rest)
	if n <= 0 {
		r.err = errTruncated
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *reader) string(most uint64) string { return string(r.take(r.uvarint(most))) }
