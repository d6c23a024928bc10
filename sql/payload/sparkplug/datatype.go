package sparkplug

import "strconv"

// dataType is a DataType of Sparkplug. The numbers are those of the specification.
type dataType uint8

const (
	typeUnknown dataType = iota
	typeInt8
	typeInt16
	typeInt32
	typeInt64
	typeUInt8
	typeUInt16
	typeUInt32
	typeUInt64
	typeFloat
	typeDouble
	typeBoolean
	typeString
	typeDateTime
	typeText
	typeUUID
	typeDataSet
	typeBytes
	typeFile
	typeTemplate
	typePropertySet
	typePropertySetList
	typeInt8Array     // the arrays up to typeDateTimeArray are in the order of their elements' types
	typeBooleanArray  = typeInt8Array + typeBoolean - typeInt8
	typeStringArray   = typeInt8Array + typeString - typeInt8
	typeDateTimeArray = typeInt8Array + typeDateTime - typeInt8
)

var typeNames = [typeInt8Array]string{
	"", "Int8", "Int16", "Int32", "Int64", "UInt8", "UInt16", "UInt32", "UInt64", "Float", "Double", "Boolean",
	"String", "DateTime", "Text", "UUID", "DataSet", "Bytes", "File", "Template", "PropertySet", "PropertySetList",
}

// dataTypeOf returns the type with a number. A type of a later specification is unknown.
func dataTypeOf(number uint64) dataType {
	if number > uint64(typeDateTimeArray) {
		return typeUnknown
	}
	return dataType(number)
}

func (t dataType) isArray() bool { return t >= typeInt8Array }

// element returns the type of an array's elements.
func (t dataType) element() dataType { return t - typeInt8Array + typeInt8 }

func (t dataType) isSigned() bool { return t >= typeInt8 && t <= typeInt64 }

// size returns the bytes of a number or a time, and 8 for other types.
func (t dataType) size() int {
	switch {
	case t >= typeInt8 && t <= typeUInt64:
		return 1 << ((t - typeInt8) % 4)
	case t == typeFloat:
		return 4
	}
	return 8
}

func (t dataType) String() string {
	if t.isArray() {
		return typeNames[t.element()] + "Array"
	}
	return typeNames[t]
}

func (t dataType) appendJSON(dst []byte) []byte {
	if t == typeUnknown {
		return append(dst, "null"...)
	}
	return strconv.AppendQuote(dst, t.String())
}
