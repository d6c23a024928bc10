package udf

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/windows"
)

// value is a JavaScript value. It is valid only with the heap in which it was made.
type value = qjs.TJSValue

var (
	undefined = value{Ftag: qjs.EJS_TAG_UNDEFINED}
	null      = value{Ftag: qjs.EJS_TAG_NULL}
)

func tagged(tag int64, bits uint64) value {
	return value{Ftag: tag, Fu: qjs.TJSValueUnion{Fuint641: bits}}
}

func number(f float64) value {
	if i := int32(f); math.Float64bits(float64(i)) == math.Float64bits(f) {
		return tagged(qjs.EJS_TAG_INT, uint64(uint32(i))) // the interpreter is faster with these
	}
	return tagged(qjs.EJS_TAG_FLOAT64, math.Float64bits(f))
}

// cString copies s into the heap, with a zero byte at the end.
func (m *machine) cString(s string) uintptr {
	p := m.heap.allocate(uintptr(len(s) + 1))
	b := bytesAt(p, len(s)+1)
	b[copy(b, s)] = 0
	return p
}

func (m *machine) text(s string) value {
	p := m.cString(s)
	v := m.check(qjs.XJS_NewStringLen(m.tls, m.context, p, qjs.Tsize_t(len(s))))
	m.heap.release(p)
	return v
}

func (m *machine) date(t windows.Tick) value {
	return m.check(qjs.XJS_NewDate(m.tls, m.context, float64(t.Millis())))
}

func (m *machine) newObject() value { return m.check(qjs.XJS_NewObject(m.tls, m.context)) }

func (m *machine) free(v value) { qjs.XFreeValue(m.tls, m.context, v) }

func (m *machine) isFunction(v value) bool { return qjs.XJS_IsFunction(m.tls, m.context, v) != 0 }

func (m *machine) property(object value, name string) value {
	p := m.cString(name)
	v := m.check(qjs.XJS_GetPropertyStr(m.tls, m.context, object, p))
	m.heap.release(p)
	return v
}

// define adds a property to an object, which then owns v. Unlike an assignment, it treats a member
// called __proto__ like any other.
func (m *machine) define(object value, name string, v value) {
	p := m.cString(name)
	atom := qjs.XJS_NewAtomLen(m.tls, m.context, p, qjs.Tsize_t(len(name)))
	m.heap.release(p)
	qjs.XJS_DefinePropertyValue(m.tls, m.context, object, atom, v, qjs.MJS_PROP_C_W_E)
	qjs.XJS_FreeAtom(m.tls, m.context, atom)
}

// argument converts a SQL value to JavaScript.
func (m *machine) argument(v *windows.Value) value {
	switch v.Kind() {
	case windows.Bigint:
		if slices.Contains(m.actor.longKeys, v.Bigint()) {
			return m.check(qjs.XJS_NewBigInt64(m.tls, m.context, v.Bigint()))
		}
		return number(float64(v.Bigint()))
	case windows.Float:
		return number(v.Float())
	case windows.String:
		return m.text(v.Str())
	case windows.Datetime:
		return m.date(v.Datetime())
	case windows.Bit:
		if v.Bit() {
			return tagged(qjs.EJS_TAG_BOOL, 1)
		}
		return tagged(qjs.EJS_TAG_BOOL, 0)
	case windows.Record:
		return m.record(v.Record().Fields)
	case windows.Array:
		array, elements := m.check(qjs.XJS_NewArray(m.tls, m.context)), v.Array()
		for i := range elements {
			qjs.XJS_DefinePropertyValueUint32(m.tls, m.context, array, uint32(i), m.argument(&elements[i]), qjs.MJS_PROP_C_W_E)
		}
		return array
	}
	return null
}

// Limits of a result. A small heap can describe a huge result, because members can be shared.
const (
	maxResult  = 4 << 20
	valueBytes = 16 // what each value counts for, beside its text
	maxNesting = 64
)

// badResult returns the failure of a conversion, in the words for a function or for self.emit.
func (m *machine) badResult(problem, functionRemedy, actorRemedy string) failure {
	if m.actor.outcome != nil {
		return m.misuse("the emitted row "+problem, actorRemedy)
	}
	return failure{errors.New("the result " + problem + "; " + functionRemedy)}
}

func (m *machine) largeResult() failure {
	if m.actor.outcome != nil {
		return m.misuse("the rows of the call are larger than the limit of 4 MiB", "emit less data")
	}
	return failure{errors.New("the result is larger than the limit of 4 MiB for a JavaScript function; return less data")}
}

// result converts what a function has returned to a SQL value that does not refer to the heap.
func (m *machine) result(v value) windows.Value {
	m.resultSize = 0
	return m.convert(v, 0)
}

func (m *machine) count(size int) {
	if m.resultSize += size; m.resultSize > maxResult {
		panic(m.largeResult())
	}
}

func (m *machine) convert(v value, depth int) windows.Value {
	m.count(valueBytes)
	switch bits := v.Fu.Fuint641; v.Ftag {
	case qjs.EJS_TAG_NULL, qjs.EJS_TAG_UNDEFINED:
		return windows.Value{}
	case qjs.EJS_TAG_INT:
		return windows.BigintOf(int64(int32(bits)))
	case qjs.EJS_TAG_BOOL:
		return windows.BitOf(int32(bits) != 0)
	case qjs.EJS_TAG_FLOAT64:
		return sqlNumber(math.Float64frombits(bits))
	case qjs.EJS_TAG_STRING, qjs.EJS_TAG_STRING_ROPE:
		return windows.StringOf(m.resultText(v))
	case qjs.EJS_TAG_BIG_INT, qjs.EJS_TAG_SHORT_BIG_INT:
		i, err := strconv.ParseInt(m.resultText(v), 10, 64)
		if err != nil {
			panic(m.badResult("has a BigInt that does not fit into a 64-bit SQL bigint", "make the JavaScript function return it as a string", "emit the number as a string"))
		}
		return windows.BigintOf(i)
	case qjs.EJS_TAG_OBJECT:
		return m.convertObject(v, depth+1)
	}
	panic(m.unsupportedResult("Symbol"))
}

func (m *machine) unsupportedResult(kind string) failure {
	const supported = "only numbers, strings, booleans, dates, null, arrays and plain objects"
	return m.badResult("has a value of the type "+kind, "a JavaScript function can return "+supported, "emit "+supported)
}

// sqlNumber makes a whole number a bigint, as Azure does. SQL has no NaN and no infinity.
func sqlNumber(f float64) windows.Value {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return windows.Value{}
	case f == math.Trunc(f) && f >= -1<<63 && f < 1<<63:
		return windows.BigintOf(int64(f))
	}
	return windows.FloatOf(f)
}

func (m *machine) convertObject(v value, depth int) windows.Value {
	if depth > maxNesting {
		panic(m.badResult(fmt.Sprintf("contains itself, or is nested more than %d levels deep", maxNesting),
			"return a simpler value from the JavaScript function", "emit a simpler value"))
	}
	switch class := qjs.XJS_GetClassID(m.tls, v); {
	case class == qjs.EJS_CLASS_OBJECT:
		return m.convertRecord(v, depth)
	case class == qjs.EJS_CLASS_ARRAY, class >= qjs.EJS_CLASS_UINT8C_ARRAY && class <= qjs.EJS_CLASS_FLOAT64_ARRAY:
		length := m.toNumber(m.property(v, "length"))
		if !(length >= 0 && length*valueBytes <= float64(maxResult-m.resultSize)) {
			panic(m.largeResult())
		}
		elements := make([]windows.Value, 0, min(int(length), 1024))
		for i := range uint32(length) {
			elements = append(elements, m.convert(m.element(v, i), depth))
		}
		return windows.ArrayOf(elements)
	case class == qjs.EJS_CLASS_DATE:
		if ms := m.toNumber(v); ms >= float64(windows.MinTick.Millis()) && ms <= float64(windows.MaxTick.Millis()) {
			return windows.DatetimeOf(windows.TickOfMillis(int64(ms)))
		}
		return windows.Value{}
	}
	name, _ := m.toString(m.property(m.property(v, "constructor"), "name"), maxMessage)
	panic(m.unsupportedResult(name))
}

func (m *machine) convertRecord(v value, depth int) windows.Value {
	out := &m.heap.out
	if qjs.XJS_GetOwnPropertyNames(m.tls, m.context, addressOf(&out[0]), addressOf(&out[1]), v, qjs.MJS_GPN_STRING_MASK|qjs.MJS_GPN_ENUM_ONLY) < 0 {
		panic(failure{m.exception()})
	}
	table, n := uintptr(out[0]), *at[uint32](addressOf(&out[1]))
	record := &windows.Object{Fields: make([]windows.Field, 0, min(n, 1024))}
	for _, p := range unsafe.Slice(at[qjs.TJSPropertyEnum](table), n) {
		name := m.resultText(m.check(qjs.XJS_AtomToString(m.tls, m.context, p.Fatom)))
		member := m.check(qjs.XJS_GetPropertyInternal(m.tls, m.context, v, p.Fatom, v, 0))
		record.Fields = append(record.Fields, windows.Field{Name: name, Value: m.convert(member, depth)})
	}
	qjs.XJS_FreePropertyEnum(m.tls, m.context, table, n)
	return windows.RecordOf(record)
}

func (m *machine) toNumber(v value) float64 {
	if qjs.XJS_ToFloat64(m.tls, m.context, addressOf(&m.heap.out[0]), v) < 0 {
		panic(failure{m.exception()})
	}
	return math.Float64frombits(m.heap.out[0])
}

func (m *machine) resultText(v value) string {
	s, ok := m.toString(v, maxResult)
	if !ok {
		panic(failure{m.exception()})
	}
	m.count(len(s))
	return s
}

// toString converts a value as JavaScript does, and returns at most limit bytes of the text. It
// reports false if the conversion throws.
func (m *machine) toString(v value, limit int) (string, bool) {
	p := qjs.XJS_ToCStringLen2(m.tls, m.context, addressOf(&m.heap.out[0]), v, 0)
	if p == 0 {
		return "", false
	}
	s := string(bytesAt(p, min(int(m.heap.out[0]), limit)))
	qjs.XJS_FreeCString(m.tls, m.context, p)
	return strings.ToValidUTF8(s, "\ufffd"), true // JavaScript allows half a surrogate pair
}
