package sql

import (
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// scratch has the memory for the records and arrays that the arguments of aggregates make. A window
// encodes these values at once, so the next record can use the same memory. Allocating the values
// instead would be a third of the cost of TopOne and CollectTop.
type scratch struct {
	inUse   bool // arguments are being evaluated
	stale   bool // what was given out belongs to an earlier record
	values  []windows.Value
	fields  []windows.Field
	objects []windows.Object
	bytes   []byte
}

// maxScratch bounds the elements of each kind that one large record leaves allocated.
const maxScratch = 1024

// begin starts an evaluation of arguments. With APPLY, a record has several, and their values are
// all needed at once.
func (s *scratch) begin() {
	if s.inUse = true; s.stale && len(s.values)+len(s.objects) > 0 {
		s.values, s.fields, s.objects, s.bytes = s.values[:0], s.fields[:0], s.objects[:0], s.bytes[:0]
	}
	s.stale = false
}

// room returns an empty slice with room for n elements. It comes from a pool of s while that is in use.
func room[T any](s *scratch, pool *[]T, n int) []T {
	if !s.inUse || n > maxScratch {
		return make([]T, 0, n)
	}
	if len(*pool)+n > cap(*pool) {
		*pool = make([]T, 0, min(2*cap(*pool)+n, maxScratch))
	}
	from := len(*pool)
	*pool = (*pool)[:from+n]
	return (*pool)[from : from : from+n]
}

// newObject returns an empty object with room for n fields.
func (s *scratch) newObject(n int) *windows.Object {
	return &append(room(s, &s.objects, 1), windows.Object{Fields: room(s, &s.fields, n)})[0]
}

// aliasString makes a string of bytes that nobody changes.
func aliasString(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	return unsafe.String(&b[0], len(b))
}
