package udf

import (
	"math"
	"unsafe"

	qjs "modernc.org/libquickjs"
)

// pointerOf returns the address of an object or string in the heap.
func pointerOf(v value) uintptr { return *(*uintptr)(unsafe.Pointer(&v)) }

func shapeOf(object value) *qjs.TJSShape {
	return at[qjs.TJSShape](at[qjs.TJSObject](pointerOf(object)).Fshape)
}

func isString(v value) bool { return v.Ftag == qjs.EJS_TAG_STRING || v.Ftag == qjs.EJS_TAG_STRING_ROPE }

func finiteNumber(v value) (float64, bool) {
	if v.Ftag == qjs.EJS_TAG_INT {
		return float64(int32(v.Fu.Fuint641)), true
	}
	f := math.Float64frombits(v.Fu.Fuint641)
	return f, v.Ftag == qjs.EJS_TAG_FLOAT64 && !math.IsNaN(f) && !math.IsInf(f, 0)
}

// isPlain reports whether v is an object of a built-in class, and not of a class derived from it.
func (m *machine) isPlain(v value, class qjs.TJSClassID) bool {
	if qjs.XJS_GetClassID(m.tls, v) != class {
		return false
	}
	prototype := shapeOf(v).Fproto
	return prototype == 0 || prototype == pointerOf(qjs.XJS_GetClassProto(m.tls, m.context, class))
}

func (m *machine) element(array value, i uint32) value {
	return m.check(qjs.XJS_GetPropertyUint32(m.tls, m.context, array, i))
}

// members lists all own properties of an object, also symbols and those that are not enumerable.
func (m *machine) members(object value) []qjs.TJSPropertyEnum {
	out := &m.heap.out
	if qjs.XJS_GetOwnPropertyNames(m.tls, m.context, addressOf(&out[0]), addressOf(&out[1]), object,
		qjs.MJS_GPN_STRING_MASK|qjs.MJS_GPN_SYMBOL_MASK|qjs.MJS_GPN_SET_ENUM) < 0 {
		panic(failure{m.exception()})
	}
	return unsafe.Slice(at[qjs.TJSPropertyEnum](uintptr(out[0])), *at[uint32](addressOf(&out[1])))
}

// maxName bounds the name of a member or class in an error.
const maxName = 60

func (m *machine) atomText(atom qjs.TJSAtom) string {
	name, _ := m.toString(m.check(qjs.XJS_AtomToString(m.tls, m.context, atom)), maxName)
	return name
}

// describe names a value or its type for an error, as in "the delay is a string".
func (m *machine) describe(v value) string {
	switch {
	case isString(v):
		return "a string"
	case v.Ftag == qjs.EJS_TAG_SYMBOL:
		return "a Symbol"
	case v.Ftag == qjs.EJS_TAG_BIG_INT || v.Ftag == qjs.EJS_TAG_SHORT_BIG_INT:
		return "a BigInt"
	case v.Ftag != qjs.EJS_TAG_OBJECT:
		text, _ := m.toString(v, maxName)
		return text
	case m.isFunction(v):
		return "a function"
	case m.isPlain(v, qjs.EJS_CLASS_ARRAY):
		return "an array"
	case m.isPlain(v, qjs.EJS_CLASS_OBJECT):
		return "an object"
	}
	if constructor := m.property(v, "constructor"); m.isFunction(constructor) {
		if name, _ := m.toString(m.property(constructor, "name"), maxName); name != "" && name != "Object" {
			return "an instance of " + name
		}
	}
	return "a proxy or an object with a prototype"
}
