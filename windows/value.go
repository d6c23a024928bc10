package windows

import (
	"math"
	"unsafe"
)

// Kind is the type of a value. Types belong to values, not to columns
// (semantics 6.1).
type Kind uint8

// The kinds, named as the SQL dialect names them.
const (
	Null Kind = iota
	Bigint
	Float
	String
	Datetime
	Bit
	Record
	Array
)

var kindNames = [...]string{"null", "bigint", "float", "nvarchar(max)", "datetime", "bit", "record", "array"}

func (k Kind) String() string { return kindNames[k] }

// Value is one SQL value. The zero Value is NULL. A string may alias the bytes
// of the record it was scanned from: whoever keeps a Value beyond the record
// clones it first, or it pins the whole fetch buffer.
//
// Expressions and operators spend much of their time copying values, so a Value has only three
// words, one of which is a pointer. Equal strings can have different pointers, so neither == nor
// reflect.DeepEqual can compare values: use [Compare], or compare their encodings.
type Value struct {
	_   [0]func()      // forbids ==
	ptr unsafe.Pointer // to the bytes of a string, the elements of an array, or an Object
	num uint64         // the bits of a number, a time or a bit, or the length of an array
	valueType
}

// valueType is the last word of a Value. The compiler keeps only structs of at most four fields in
// registers.
type valueType struct {
	length uint32 // of a string
	kind   Kind
}

// Object is a JSON object with its members in the order of the text.
type Object struct{ Fields []Field }

// Field is one member of an Object.
type Field struct {
	Name  string
	Value Value
}

// BigintOf, FloatOf, StringOf, DatetimeOf, BitOf, RecordOf and ArrayOf make
// values of their kind.
func BigintOf(i int64) Value  { return scalar(Bigint, uint64(i)) }
func FloatOf(f float64) Value { return scalar(Float, math.Float64bits(f)) }
func DatetimeOf(t Tick) Value { return scalar(Datetime, uint64(t)) }

func StringOf(s string) Value {
	return Value{ptr: unsafe.Pointer(unsafe.StringData(s)), valueType: valueType{uint32(len(s)), String}}
}

func RecordOf(o *Object) Value {
	return Value{ptr: unsafe.Pointer(o), valueType: valueType{kind: Record}}
}

func ArrayOf(a []Value) Value {
	return Value{ptr: unsafe.Pointer(unsafe.SliceData(a)), num: uint64(len(a)), valueType: valueType{kind: Array}}
}

func BitOf(b bool) Value {
	if b {
		return scalar(Bit, 1)
	}
	return scalar(Bit, 0)
}

// scalar makes a value of a kind that has no pointer.
func scalar(k Kind, bits uint64) Value { return Value{num: bits, valueType: valueType{kind: k}} }

// setNumber makes v a number, of which n are the bits. The pointer is written only if v has
// one: with the write barriers of a collection that is most of what a copy of a Value costs.
func (v *Value) setNumber(k Kind, n uint64) {
	if v.ptr != nil {
		v.ptr = nil
	}
	v.valueType, v.num = valueType{kind: k}, n
}

// Kind returns the value's type.
func (v *Value) Kind() Kind { return v.kind }

// IsNull reports whether the value is NULL.
func (v *Value) IsNull() bool { return v.kind == Null }

// Bigint, Float, Str, Datetime, Bit, Record and Array return the content of
// a value of that kind; on another kind the result means nothing.
func (v *Value) Bigint() int64  { return int64(v.num) }
func (v *Value) Float() float64 { return math.Float64frombits(v.num) }
func (v *Value) Str() string    { return unsafe.String((*byte)(v.ptr), v.length) }
func (v *Value) Datetime() Tick { return Tick(v.num) }
func (v *Value) Bit() bool      { return v.num != 0 }

func (v *Value) Record() *Object {
	if v.kind != Record {
		return nil
	}
	return (*Object)(v.ptr)
}

func (v *Value) Array() []Value {
	if v.kind != Array {
		return nil
	}
	return unsafe.Slice((*Value)(v.ptr), v.num)
}
