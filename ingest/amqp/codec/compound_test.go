package codec

import (
	"errors"
	"reflect"
	"testing"
)

func TestAValueEndsWhereItsListDoes(t *testing.T) {
	// The string says four bytes, of which the list holds one.
	r := NewReader([]byte{codeList8, 4, 1, codeString8, 4, 'a', 'b', 'c', 'd'})
	if v := r.Value(); !errors.Is(r.Err(), ErrMalformed) {
		t.Errorf("%v, %v", v, r.Err())
	}
}

func TestWhatAListHoldsBeyondItsCountIsSkipped(t *testing.T) {
	r := NewReader([]byte{codeList8, 7, 2, codeList8, 3, 1, codeTrue, codeNull, codeFalse, 'x'})
	v := r.Value()
	if want := []any{[]any{true}, false}; r.Err() != nil || !reflect.DeepEqual(v, want) || string(r.Rest()) != "x" {
		t.Errorf("%v before %q, %v", v, r.Rest(), r.Err())
	}
}

// NewReader reads from b.
func NewReader(b []byte) *Reader { return &Reader{b: b} }
